import type {VNode} from "preact";
import {current, getCluster, type Cluster, type PartitionView} from "../api";
import {useLoaded} from "../hooks";
import {Moves, Order, useLayout} from "../parts/layout";
import {Badge, Card, Page, Show, Table, Text} from "../parts/widgets";

/** Nodes answer at slightly different times, so a small lag means nothing. */
const lagShown = 100;

function share({range}: PartitionView): number {
  const ends = range.match(/0x[0-9a-f]{16}/gi) ?? [];
  return (Number(ends.at(-1)) - Number(ends.at(0))) / 2 ** 64 || 0;
}

function Replicas({of, cluster}: {of: PartitionView, cluster: Cluster}): VNode {
  const nodes = current(cluster.reports);
  const replicas = of.replicas.map(name => ({name, is: nodes.find(one => one.node === name)?.partitions.find(one => one.id === of.id)}));
  const commit = Math.max(...replicas.map(one => one.is?.commit ?? 0));
  return <div class="row">{replicas.map(({name, is}) => !is ? <Badge tone="bad">{name} silent</Badge>
    : commit - is.applied > lagShown ? <Badge tone="warn">{name} {commit - is.applied} behind</Badge> : <Badge tone="quiet">{name}</Badge>)}</div>;
}

export function Partitions(): VNode {
  return <Page title="Partitions">
    <Moves of={useLayout()}/>
    <Show of={useLoaded(getCluster, 1000)}>{cluster => <>
      <Card title="Ranges of buckets"><div class="ranges">
        {cluster.view.partitions.filter(one => one.id > 0).sort((a, b) => a.range < b.range ? -1 : 1).map(one =>
          <span class={one.leader ? "badge accent" : "badge bad"} style={{flexGrow: 1000 * share(one)}}>{one.id} · {one.leader ?? "no leader"}</span>)}
      </div></Card>
      <Card><Table rows={cluster.view.partitions} id={one => one.id} columns={{
        "Partition": one => one.id,
        "Leader": one => one.leader ?? <Badge tone="bad">none</Badge>,
        "Term": one => one.term,
        "State": one => <Badge tone="quiet">{one.resting ? "resting" : "awake"}</Badge>,
        "Replicas": one => <Replicas of={one} cluster={cluster}/>,
        "Range": one => <code><Text of={one.range}/></code>,
        "": ({id}) => id > 0 && <div class="row"><Order of="partition" verb="split" name={id}/><Order of="partition" verb="merge" name={id}/></div>,
      }}/></Card>
    </>}</Show>
  </Page>;
}
