// The first questions of an operator: what is wrong, what may still fail, how full and how busy the cluster is.
import type {ComponentChildren, VNode} from "preact";
import {adviceFor} from "../advice";
import {current, getAll, getCluster, type Cluster, type NodeView} from "../api";
import {bytes, count, duration, link, percent, plural, sum, visible} from "../format";
import type {History} from "../history";
import {useLoaded} from "../hooks";
import {Traffic} from "../parts/traffic";
import {Card, Figure, NodeState, Notice, Page, Show, SpaceMeter, spaceTone, takenPart, toneOf, type Space} from "../parts/widgets";
import {site} from "../session";

const seatsMax = 12, namesMax = 3, roomyNodesMax = 12, troublesMax = 3, dayMs = 86_400_000;
const verdicts: Record<string, string> = {ok: "The cluster is healthy", degraded: "The cluster is degraded", down: "The cluster is down"};

/** With `choose`, a click selects a node instead of opening its page. */
interface MapProps {cluster: Cluster, chosen?: string[], choose?: (node: string) => void}

const limit = (group: string): string => `limited by ${group.replace(/^the (meta)?data of /, "").replace(/ (?=\d)/, "\u00a0")}`;

/** A drained node does not count. */
function spaceOf({view, reports}: Pick<Cluster, "view" | "reports">): Space & {part: number} | null {
  const unused = new Set(view.nodes.filter(one => one.drained || one.state === "removed").map(one => one.name));
  const all = current(reports).filter(one => !unused.has(one.node)).map(one => one.storage);
  const capacity = sum(all.map(one => one?.capacity ?? 0)), room = sum(all.map(one => one?.room ?? 0));
  return capacity > 0 ? {capacity, room, part: takenPart({capacity, room})} : null;
}

function NodeTile({node, cluster: {view, reports}, chosen, choose}: MapProps & {node: NodeView}): VNode {
  const report = reports.find(one => one.node === node.name), space = report && spaceOf({view, reports: [report]});
  const seats = view.partitions.filter(one => one.replicas.includes(node.name)), led = seats.filter(one => one.leader === node.name);
  const cut = report?.body?.peers.filter(peer => !peer.connected && view.nodes.some(one => one.name === peer.node && one.state === "ready")) ?? [];
  return <a class={`node ${toneOf(node.state)}`} href={link("nodes", {node: node.name})} aria-current={chosen?.includes(node.name)}
    onClick={choose && (event => { event.preventDefault(); choose(node.name); })}>
    <header><b>{node.name}</b><NodeState of={node}/></header>
    <div class={report?.error ? "seats old" : "seats"}>
      {seats.length > seatsMax ? `Leads ${led.length} of ${seats.length}` : seats.map(one => <span class={led.includes(one) ? "leads" : ""}>{one.id}</span>)}
    </div>
    {space && <SpaceMeter of={space}/>}
    <small>{report?.error ? report.body ? `Last heard ${duration(report.age_ms)} ago` : "No answer"
      : cut.length > 0 ? `No link to ${cut.length > namesMax ? `${cut.length} nodes` : cut.map(peer => peer.node).join(", ")}` : <span class="roles">{node.roles.join(", ")}</span>}</small>
  </a>;
}

function Verdict({health}: {health: Cluster["view"]["health"]}): VNode {
  return <section class={`verdict ${toneOf(health.verdict)}`} role={health.verdict === "down" ? "alert" : "status"}>
    <p><b>{verdicts[health.verdict]}.</b> {health.verdict === "ok" && "Every node is ready, and no copy is missing."}</p>
    {[...new Set(health.troubles.map(one => one.kind))].map(kind => {
      const all = health.troubles.filter(one => one.kind === kind), {text, page} = adviceFor(kind);
      return <div class="trouble">
        <div>
          {all.slice(0, troublesMax).map(one => <p>{one.node && `${one.node}: `}{visible(one.text)}</p>)}
          {all.length > troublesMax && <p>and {all.length - troublesMax} more</p>}
        </div>
        <p><b>What to do:</b> {text} {page && !site.seed && <a href={link(page)}>Details</a>}</p>
      </div>;
    })}
  </section>;
}

function Warnings({view}: {view: Cluster["view"]}): VNode {
  const all = [...view.health.warnings, ...view.nodes.flatMap(node => node.warnings.map(one => `${node.name}: ${one}`))];
  return <>
    {all.slice(0, troublesMax).map(one => <Notice tone="warn">{visible(one)}</Notice>)}
    {all.length > troublesMax && <details><summary>{plural(all.length - troublesMax, "more warning")}</summary>
      {all.slice(troublesMax).map(one => <p>{visible(one)}</p>)}</details>}
  </>;
}

function Forecast({cluster, histories}: {cluster: Cluster, histories: (History & {node: string})[]}): VNode {
  const growths = histories.flatMap(({node, growth}) => growth ? [{node, ...growth}] : []), perDay = sum(growths.map(one => one.bytes_per_day));
  const space = spaceOf(cluster), basis = `in the last ${duration(Math.min(...growths.map(one => one.span_ms)))}`;
  if (space?.room === 0) return <Figure name="Full in" value="Now" tone="bad" note="The disks take no more data."/>;
  if (!space || growths.length === 0) return <Figure name="Full in" value="–" note="A forecast needs five minutes of history."/>;
  if (perDay <= 0) return <Figure name="Full in" value="No growth" note={basis}/>;
  const days = space.room / perDay;
  return <Figure name="Full in" tone={days < 7 ? "bad" : days < 30 ? "warn" : undefined} note={`at ${bytes(perDay)} a day, as ${basis}`}
    value={days > 3650 ? "10+ years" : days > 730 ? `${count(days / 365)} years` : days >= 2 ? `${count(days)} days` : duration(days * dayMs)}/>;
}

/** `forecast` and `children` are what only a real cluster has. */
export function Summary({cluster, forecast, children, ...choice}: MapProps & {forecast?: VNode, children?: ComponentChildren}): VNode {
  const {health, partitions, backup_age_s} = cluster.view, nodes = cluster.view.nodes.filter(one => !["removed", "spare"].includes(one.state));
  const ready = nodes.filter(one => one.state === "ready").length, space = spaceOf(cluster), isDown = health.verdict === "down";
  const lacking = sum(current(cluster.reports).map(one => one.storage?.lacking ?? 0));
  return <>
    <Verdict health={health}/>
    <Warnings view={cluster.view}/>
    <div class="figures">
      <Figure name="Nodes ready" value={`${ready} of ${nodes.length}`} tone={ready < nodes.length ? "bad" : undefined}
        note={`${partitions.filter(one => one.leader).length} of ${partitions.length} partitions have a leader`}/>
      <Figure name="May still fail" value={isDown ? "–" : plural(health.survives, "node")} tone={health.survives === 0 ? "warn" : undefined}
        note={isDown ? "There is an outage now." : `without an outage, ${limit(health.limited_by)}`}/>
      <Figure name="May still be lost" value={plural(health.survives_losses, "node")} tone={health.survives_losses === 0 ? "bad" : undefined}
        note={`without data loss${lacking > 0 ? `; ${plural(lacking, "copy is", "copies are")} missing` : `, ${limit(health.losses_limited_by)}`}`}/>
      <Figure name="Space taken" value={space ? percent(space.part) : "–"} tone={space && space.part >= 0.8 ? spaceTone(space.part) : undefined}
        note={space ? `${bytes(space.room)} of ${bytes(space.capacity)} are free${ready < nodes.length ? " on the nodes that answer" : ""}` : "No node has told it."}/>
      {forecast}
      <Figure name="Last backup" value={backup_age_s === null ? "None" : duration(1000 * backup_age_s)} note={backup_age_s === null ? "is recorded" : "ago"}/>
    </div>
    {children}
    <Card title="Nodes and leaders" actions={<small>A filled number is a partition that the node leads.</small>}>
      <div class={nodes.length > roomyNodesMax ? "racks dense" : "racks"}>{[...new Set(nodes.map(one => cluster.racks[one.name]))].map(rack => <div class="rack">
        <small>Rack {rack}</small>
        <div>{nodes.filter(one => cluster.racks[one.name] === rack).map(node => <NodeTile node={node} cluster={cluster} {...choice}/>)}</div>
      </div>)}</div>
    </Card>
  </>;
}

export function Overview(): VNode {
  const histories = useLoaded(() => getAll<History>("/v1/history"), 10_000), loaded = useLoaded(getCluster, 1000);
  return <Page title="Overview"><Show of={loaded}>{cluster =>
    <Summary cluster={cluster} forecast={<Forecast cluster={cluster} histories={current(histories.data ?? [])}/>}>
      <Show of={loaded.error ? {data: histories.data} : histories}>{reports => <Traffic reports={reports}/>}</Show>
    </Summary>}</Show></Page>;
}
