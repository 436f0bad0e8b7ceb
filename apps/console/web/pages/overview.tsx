import type {VNode} from "preact";
import {getCluster, type Cluster, type NodeView} from "../api";
import {bytes, duration, link, sum, visible} from "../format";
import {useLoaded} from "../hooks";
import {Traffic} from "../parts/traffic";
import {Card, Figure, Notice, Page, Show, State, toneOf} from "../parts/widgets";

const seatsMax = 12, namesMax = 3, roomyNodesMax = 12;
const verdicts: Record<string, string> = {ok: "The cluster is healthy", degraded: "The cluster is degraded", down: "The cluster is down"};

/** With `choose`, a click selects a node instead of opening its page. */
interface MapProps {cluster: Cluster, chosen?: string[], choose?: (node: string) => void}

function NodeTile({node, cluster: {view, reports}, chosen, choose}: MapProps & {node: NodeView}): VNode {
  const report = reports.find(one => one.node === node.name);
  const seats = view.partitions.filter(one => one.replicas.includes(node.name)), led = seats.filter(one => one.leader === node.name);
  const cut = report?.body?.peers.filter(peer => !peer.connected && view.nodes.some(one => one.name === peer.node && one.state === "ready")) ?? [];
  return <a class={`node ${toneOf(node.state)}`} href={link("nodes", {node: node.name})} aria-current={chosen?.includes(node.name)}
    onClick={choose && (event => { event.preventDefault(); choose(node.name); })}>
    <header><b>{node.name}</b><State of={node.state === "ready" && node.troubles.length > 0 ? "in trouble" : node.state}/></header>
    <div class={report?.error ? "seats old" : "seats"}>
      {seats.length > seatsMax ? `Leads ${led.length} of ${seats.length}` : seats.map(one => <span class={led.includes(one) ? "leads" : ""}>{one.id}</span>)}
    </div>
    <small>{report?.error ? report.body ? `Last heard ${duration(report.age_ms)} ago` : "No answer"
      : cut.length > 0 ? `No link to ${cut.length > namesMax ? `${cut.length} nodes` : cut.map(peer => peer.node).join(", ")}` : <span class="roles">{node.roles.join(", ")}</span>}</small>
  </a>;
}

export function Summary({cluster, ...choice}: MapProps): VNode {
  const {health, partitions, backup_age_s} = cluster.view, nodes = cluster.view.nodes.filter(one => !["removed", "spare"].includes(one.state));
  return <>
    <Notice tone={toneOf(health.verdict)}><b>{verdicts[health.verdict]}</b> ({visible(health.reason)}).</Notice>
    {health.warnings.map(one => <Notice tone="warn">{visible(one)}</Notice>)}
    <div class="figures">
      <Figure name="Nodes" value={`${nodes.filter(one => one.state === "ready").length} of ${nodes.length}`} note="are ready"/>
      <Figure name="Nodes that may fail" value={String(health.survives)} note={`limited by ${health.limited_by}`}/>
      <Figure name="Partitions" value={`${partitions.filter(one => one.leader).length} of ${partitions.length}`} note="have a leader"/>
      <Figure name="Stored copies" value={bytes(sum(nodes.map(one => one.used_bytes ?? 0)))} note="on the nodes that answer"/>
      <Figure name="Last backup" value={backup_age_s === null ? "None" : duration(1000 * backup_age_s)} note={backup_age_s === null ? "is recorded" : "ago"}/>
    </div>
    <Card title="Nodes and leaders" actions={<small>A filled number is a partition that the node leads.</small>}>
      <div class={nodes.length > roomyNodesMax ? "racks dense" : "racks"}>{[...new Set(nodes.map(one => cluster.racks[one.name]))].map(rack => <div class="rack">
        <small>Rack {rack}</small>
        <div>{nodes.filter(one => cluster.racks[one.name] === rack).map(node => <NodeTile node={node} cluster={cluster} {...choice}/>)}</div>
      </div>)}</div>
    </Card>
  </>;
}

export function Overview(): VNode {
  return <Page title="Overview"><Show of={useLoaded(getCluster, 1000)}>{cluster => <Summary cluster={cluster}/>}</Show><Traffic/></Page>;
}
