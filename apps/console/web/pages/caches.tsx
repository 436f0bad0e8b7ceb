import type {VNode} from "preact";
import {current, getAll, post, type Report} from "../api";
import {tableForm} from "../cluster_settings";
import {command, count, duration, percent, plural, reason, sum} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Meter, Page, Show, Silent, Table} from "../parts/widgets";

type Figures = Partial<Record<string, number>>;
interface Cache {type: string, mode: string, figures: Figures}
type OnNode = Cache & {node: string};
interface Coherence {announcer: Figures | null, queue: {figures: Figures, backlogs: {node: string, rows: number}[]} | null, caches: Cache[]}

const total = (caches: Cache[], name: string): number => sum(caches.map(one => one.figures[name] ?? 0));
const most = (caches: Cache[], name: string): number => Math.max(0, ...caches.map(one => one.figures[name] ?? 0));

function Flow({reports}: {reports: Report<Coherence>[]}): VNode {
  const nodes = current(reports), queues = nodes.filter(one => one.queue), caches = nodes.filter(one => one.caches.length > 0);
  const leaders = nodes.filter(one => one.announcer?.announced_total);
  if (queues.length === 0) return <p class="empty">No queue answers, so the caches ask the leaders.</p>;
  const columns = Object.entries({
    Leaders: leaders.map(one => `${one.node} · ${count(one.announcer?.announced_total ?? 0)} announced`),
    Queues: queues.map(one => `${one.node} · ${plural(one.queue?.figures.batches_total ?? 0, "batch", "batches")}`),
    Caches: caches.map(one => `${one.node} · ${plural(total(one.caches, "updates_total"), "update")}`),
  });
  const rows = Math.max(...columns.map(([, boxes]) => boxes.length));
  const y = (column: number, row: number): number => 44 + 44 * (row + (rows - columns[column][1].length) / 2);
  const edge = (column: number, from: number, to: number, tone: string): VNode => {
    const rise = y(column + 1, to) - y(column, from);
    return <path class={tone} d={`M${201 + 330 * column} ${y(column, from)}c65 0 65 ${rise} 130 ${rise}`}/>;
  };
  return <div class="scroll"><svg class="flow accent" viewBox={`0 0 862 ${20 + 44 * rows}`}>
    {queues.map(({queue}, row) => <>
      {leaders.map((_, from) => edge(0, from, row, "accent"))}
      {caches.map(({node}, to) => queue?.backlogs.filter(one => one.node === node).map(one => edge(1, row, to, one.rows > 0 ? "warn" : "accent")))}
    </>)}
    {columns.map(([name, boxes], column) => <g transform={`translate(${101 + 330 * column})`}>
      <text y="12">{name}</text>
      {boxes.map((label, row) => <><rect x="-100" y={y(column, row) - 16} width="200" height="32" rx="8"/><text y={y(column, row) + 4}>{label}</text></>)}
    </g>)}
  </svg></div>;
}

async function drop(reports: Report<Coherence>[], type: string): Promise<void> {
  const failures = await Promise.all(reports.map(({node}) => post<{caches: {error?: string}[]}>("/cache", {type, drop: true}, node)
    .then(reply => reply.caches.find(one => one.error)?.error, reason).then(error => error && `${node} has not done it: ${error}.`)));
  if (failures.some(Boolean)) throw new Error(`${failures.filter(Boolean).join(" ")}${failures.every(Boolean) ? "" : " The other nodes have."}`);
}

/** The widest bound comes first. */
function Bounds({of}: {of: OnNode[]}): VNode {
  const boundOf = (one: Cache): number => one.mode === "bounded" ? one.figures.staleness_max_ms ?? 0 : 0, all = [...new Set(of.map(boundOf))].sort((a, b) => b - a);
  return <>{all.map(bound => <p class={all.length > 1 ? "sentence" : ""}>
    {bound ? duration(bound) : "0"}{all.length > 1 && <small> on {[...new Set(of.filter(one => boundOf(one) === bound).map(one => one.node))].join(", ")}</small>}
  </p>)}</>;
}

function Types({reports}: {reports: Report<Coherence>[]}): VNode {
  const caches = current(reports).flatMap(({node, caches}) => caches.map((one): OnNode => ({...one, node})));
  const rows = [...new Set(caches.map(one => one.type))].sort().map(type => {
    const all = caches.filter(one => one.type === type), bound = most(all.filter(one => one.mode === "bounded"), "staleness_max_ms");
    return {type, all, bound, worst: most(all, "staleness_max_us") / 1000, exceeded: total(all, "bound_exceeded_total")};
  });
  return <Table rows={rows} id={one => one.type} columns={{
    "Type": one => one.type,
    "Items": one => count(total(one.all, "items")),
    "Hits": one => total(one.all, "lookups_total") ? percent(total(one.all, "hits_total") / total(one.all, "lookups_total")) : "–",
    "Worst sample": one => one.exceeded ? <Badge tone="bad">{one.exceeded} beyond the bound</Badge> : total(one.all, "samples_total") ? duration(one.worst) : "–",
    "Staleness": one => one.bound ? <Meter value={one.worst / one.bound} marks={[1]} tone={one.exceeded ? "bad" : "accent"}/> : "Validated on every read",
    "Bound": one => <Bounds of={one.all}/>,
    "": ({type, all}) => <div class="row">
      <Action form="cache.edit" label="Set" title={`Set the ${type} caches of all nodes`}
        {...tableForm(`cache.${type}`, ["mode", "staleness_max"], {otherwise: {mode: all.some(one => one.mode === "bounded") ? "bounded" : "validated"}})}
        fields={{mode: {label: "Mode", choices: ["bounded", "validated"]}, staleness_max: {label: "Bound", hint: "1s"}}}>
        <p>A bounded cache may answer with what was current so long ago. A validated one is never stale.</p>
      </Action>
      <Action form="cache.drop" label="Drop" title={`Empty the ${type} caches`} command={() => command("cache", "drop", "FILE", type)} run={() => drop(reports, type)}>
        <p>The nodes will fetch {plural(total(all, "items"), "item")} again as they need them.</p>
      </Action>
    </div>,
  }}/>;
}

export function Caches(): VNode {
  return <Page title="Caches"><Show of={useLoaded(() => getAll<Coherence>("/coherence"), 2000)}>{reports => <>
    <Silent among={reports}/>
    <Card title="How changes reach the caches" actions={<small>An amber line has a backlog.</small>}><Flow reports={reports}/></Card>
    <Card title="Staleness against its bound"><Types reports={reports}/></Card>
  </>}</Show></Page>;
}
