import type {VNode} from "preact";
import {current, get, getAll, getCluster} from "../api";
import {command, duration, link} from "../format";
import {reloadAll, useLoaded, type Place} from "../hooks";
import {Filters} from "../parts/filters";
import {Badge, Card, Lines, Meter, Page, Show, Silent, Table, Tabs, Text} from "../parts/widgets";

interface Hop {
  id: string, kind: string, what: string, peer: string, detail: string, instance: number, status: number, error: string, s3_error?: string, failed: boolean,
  age_us: number, took_us: number,
}

const shownMax = 100;
const filters = new Map([["Recent", ""], ["Slow", "/slow"], ["Failed", "/failed"]]);

const Outcome = ({of}: {of: Hop}): VNode =>
  <Badge tone={!of.failed ? "quiet" : of.status >= 400 && of.status < 500 ? "warn" : "bad"}>
    {[of.status, of.s3_error].filter(Boolean).join(" ") || of.error || (of.failed ? "no answer" : "answered")}
  </Badge>;

function stepName({kind, what, peer, detail, instance}: Hop): string {
  if (kind === "ATTEMPT") return `↳ partition ${instance} at ${peer}`;
  if (kind === "PAGE") return `${what} a page at ${peer}`;
  return kind === "REQUEST" ? what : `${kind.toLowerCase()} ${what} ${detail && `(${detail})`}`;
}

/** Without a node, it asks all of them. */
async function findRequest(id: string, node?: string): Promise<{hops: Hop[], silent: string[]}> {
  const names = node ? [node] : (await getCluster()).view.nodes.filter(one => !["removed", "spare"].includes(one.state)).map(one => one.name);
  const replies = await Promise.all(names.map(name => get<{hops: Hop[]}>(`/requests/${encodeURIComponent(id)}`, name).catch(() => null)));
  const hops = replies.find(reply => reply?.hops.some(one => one.kind === "REQUEST"))?.hops ?? [];
  return {hops, silent: names.filter((_, at) => !replies[at])};
}

function Waterfall({node, id}: {node?: string, id: string}): VNode {
  return <Show of={useLoaded(() => findRequest(id, node))}>{({hops, silent}) => {
    const whole = hops.find(one => one.kind === "REQUEST");
    if (!whole) return <Card><p class="empty">
      No node remembers this request{silent.length > 0 && `, but ${silent.join(", ")} gave no answer`}. The <a href={link("audit", {request: id})}>audit log</a> may have it.
    </p></Card>;
    return <Card title={<Text of={whole.detail}/>} actions={<small>from {whole.peer}</small>}>
      <Table rows={hops.toSorted((a, b) => b.age_us - a.age_us)} columns={{
        "Step": one => <Text of={stepName(one)}/>,
        "Took": one => duration(one.took_us / 1000),
        "": one => <Meter from={(whole.age_us - one.age_us) / whole.took_us} value={one.took_us / whole.took_us} tone={one.failed ? "bad" : "accent"}/>,
        "Outcome": one => <Outcome of={one}/>,
      }}/>
      <Lines of={command("explain", "FILE", id)}/>
    </Card>;
  }}</Show>;
}

function Latest({filter}: {filter: string}): VNode {
  // The list stands still, so that its rows can be clicked.
  return <Show of={useLoaded(() => getAll<{hops: Hop[]}>(`/requests${filter}`))}>{reports => <>
    <Silent among={reports}/>
    <Card title={`At ${new Date().toLocaleTimeString("sv")}`} actions={<button onClick={reloadAll}>Refresh</button>}>
      <Table rows={current(reports).flatMap(({node, hops}) => hops.map(one => ({...one, node}))).sort((a, b) => a.age_us - b.age_us).slice(0, shownMax)}
        empty="The nodes remember no such request." columns={{
          Request: ({node, id, detail}) => <a href={link("requests", {node, id})}><Text of={detail || id}/></a>,
          Outcome: one => <Outcome of={one}/>,
          Took: one => duration(one.took_us / 1000),
          Node: one => one.node,
          Client: one => one.peer,
          Age: one => duration(one.age_us / 1000),
        }}/>
    </Card>
  </>}</Show>;
}

export function Requests({show = "Recent", node, id}: Place): VNode {
  const tabs = Object.fromEntries([...filters.keys()].map(one => [one, link("requests", {show: one})]));
  return <Page title="Requests" actions={<Tabs of={tabs} chosen={id ? "" : show}/>}>
    <Filters page="requests" place={{id}} fields={{id: {label: "Request id, as in x-amz-request-id"}}}/>
    {id ? <Waterfall node={node} id={id}/> : <Latest filter={filters.get(show) ?? ""}/>}
  </Page>;
}
