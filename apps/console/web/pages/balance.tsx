import type {VNode} from "preact";
import {current, getAll, post, type Report} from "../api";
import {bytes, command, count, duration, percent} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Card, Lines, Meter, Page, Show, Silent, Table} from "../parts/widgets";

interface Admission {
  own: {level: number, connections: number}, limits: number[], accepted: number, refused: number, moved_away: number, draining: boolean,
  legs: {client: string, age_ms: number, requests: number, bytes_in: number, bytes_out: number, demand: number, attempt: number}[],
}
interface Status {settings: {known: number, in_use: string, changes: string} | null, admission: Admission | null}

const heaviestShown = 10;

function firstAttempt({own, limits, draining}: Admission): string {
  const index = limits.findIndex(limit => own.level < limit);
  return draining ? "none: draining" : index < 0 ? "none" : `attempt ${index + 1}`;
}

function Balancing({reports}: {reports: Report<Status>[]}): VNode {
  const nodes = current(reports).flatMap(({node, admission}) => admission ? [{...admission, node}] : []);
  const legs = nodes.flatMap(({node, legs}) => legs.map(one => ({...one, node}))).sort((a, b) => b.demand - a.demand).slice(0, heaviestShown);
  const settings = current(reports).find(one => one.settings)?.settings;
  return <>
    <Silent among={reports}/>
    <Card title="Load against the threshold of each attempt" actions={<small>Each mark is the threshold of one attempt.</small>}>
      <Table rows={nodes} empty="No access node takes connections from a balancer." columns={{
        "Node": one => one.node,
        "Load": one => percent(one.own.level),
        "": one => <Meter value={one.own.level} marks={one.limits} tone={one.own.level < one.limits[0] ? "accent" : "warn"}/>,
        "First threshold above it": firstAttempt,
        "Open": one => count(one.own.connections),
        "Accepted": one => count(one.accepted),
        "Refused": one => count(one.refused),
        "Moved away": one => count(one.moved_away),
      }}/>
    </Card>
    <Card title="The heaviest connections"><Table rows={legs} empty="No client is connected through a balancer." columns={{
      Client: one => one.client, Node: one => one.node, Attempt: one => one.attempt, Age: one => duration(one.age_ms),
      Requests: one => count(one.requests), Received: one => bytes(one.bytes_in), Sent: one => bytes(one.bytes_out),
    }}/></Card>
    {settings && <Card title="Settings" actions={<Action label="Change" title="Change a setting on all nodes"
      fields={{key: {label: "Key", choices: settings.in_use.match(/^\S+/gm) ?? []}, value: {label: "Value"}}}
      command={({key, value}) => command("admin", "balance", "set", "FILE", `${key}=${value}`)}
      run={({key, value}) => post("/balance", {set: {[key]: value}, expected_version: settings.known})}/>}>
      {settings.changes ? <Lines of={settings.changes}/> : <p class="muted">The settings are those of the topology file.</p>}
      <details><summary>All settings in use</summary><Lines of={settings.in_use}/></details>
    </Card>}
  </>;
}

export function Balance(): VNode {
  return <Page title="Balancing"><Show of={useLoaded(() => getAll<Status>("/balance"), 1000)}>{reports => <Balancing reports={reports}/>}</Show></Page>;
}
