import type {VNode} from "preact";
import {getCluster, type Cluster, type NodeView} from "../api";
import {bytes, duration, link} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Moves, Order, useLayout} from "../parts/layout";
import {Card, NodeState, Notice, Page, Show, SpaceMeter, State, Table, Text} from "../parts/widgets";

function NodeCard({node, cluster, duty}: {node: NodeView, cluster: Cluster, duty?: string}): VNode {
  const report = cluster.reports.find(one => one.node === node.name), status = report?.body;
  const own = node.used_bytes === undefined ? [] : [{folder: "The node's folder", class: "", state: "", bytes: node.used_bytes,
    room: status?.storage?.room ?? node.free_bytes ?? 0, capacity: status?.storage?.capacity}];
  const disks = status?.disks.length ? status.disks : own;
  return <Card title={<>{node.name} <NodeState of={node}/> {duty && duty !== "serving" && <State of={duty}/>}</>} actions={<>
    <a href={link("actors", {node: node.name})}>Actors</a>
    {duty && <><Order of="node" verb={duty === "serving" ? "drain" : "resume"} name={node.name}/><Order of="node" verb="remove" name={node.name}/></>}
  </>}>
    <p class="muted">Rack {cluster.racks[node.name]} · {node.roles.join(", ")}
      {status && node.version && ` · version ${node.version} · up for ${duration(1000 * status.uptime_s)} · certificate until ${node.certificate_ends}`}</p>
    {report?.error && <Notice tone="bad">The node does not answer.{status && ` It was last heard ${duration(report.age_ms)} ago.`}</Notice>}
    {node.troubles.map(one => <Notice tone="bad"><Text of={one}/></Notice>)}
    {node.warnings.map(one => <Notice tone="warn"><Text of={one}/></Notice>)}
    {disks.length > 0 && <div class={report?.error ? "old" : ""}><Table rows={disks} columns={{
      "Disk": one => <>{one.folder} <small>{one.class} {one.state}</small></>,
      "Stored": one => bytes(one.bytes),
      "Free": one => bytes(one.room),
      "Taken, also by other files": ({room, capacity}) => capacity ? <SpaceMeter of={{room, capacity}}/> : "–",
    }}/></div>}
  </Card>;
}

export function Nodes({node}: Place): VNode {
  const layout = useLayout();
  return <Page title="Nodes and disks" actions={node && <a href={link("nodes")}>All nodes</a>}>
    <Moves of={layout}/>
    <Show of={useLoaded(getCluster, 1000)}>{cluster => cluster.view.nodes.filter(one => !node || one.name === node).map(one =>
      <NodeCard key={one.name} node={one} cluster={cluster} duty={layout.data?.members.find(member => member.name === one.name)?.state}/>)}</Show>
  </Page>;
}
