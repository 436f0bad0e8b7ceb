import type {VNode} from "preact";
import {current, get, getAll, post, type Report} from "../api";
import {bytes, command, count, duration, percent} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Card, Lines, Meter, Notice, Page, Show, Silent, Table, Text} from "../parts/widgets";
import type {Fields} from "../signing";

interface Admission {
  own: {level: number, connections: number}, limits: number[], accepted: number, refused: number, moved_away: number, draining: boolean,
  legs: {client: string, age_ms: number, requests: number, bytes_in: number, bytes_out: number, demand: number, attempt: number}[],
}
interface Settings {version: number, known: number, in_use: string, changes: string, mistakes: string}
interface Status {settings: Settings | null, admission: Admission | null}

const heaviestShown = 10;

function firstAttempt({own, limits, draining}: Admission): string {
  const index = limits.findIndex(limit => own.level < limit);
  return draining ? "none: draining" : index < 0 ? "none" : `attempt ${index + 1}`;
}

const valuesIn = ({in_use}: Settings): Fields => Object.fromEntries([...in_use.matchAll(/^(\S+) = (.*)$/gm)].map(one => one.slice(1)));

function BalanceSettings({node, of}: {node: string, of: Settings}): VNode {
  const read = async (key: string): Promise<Fields> => {
    const now = (await get<{settings: Settings}>("/balance", node)).settings;
    return {value: valuesIn(now)[key], version: String(now.known)};
  };
  return <Card title="Settings">
    {of.changes ? <Lines of={of.changes}/> : <p class="muted">Nothing overrides the cluster's settings.</p>}
    <details><summary>All settings in use</summary><Table rows={Object.entries(valuesIn(of))} id={([key]) => key} columns={{
      "Key": ([key]) => <code>{key}</code>,
      "Value": ([, value]) => <code><Text of={value}/></code>,
      "": ([key]) => <Action form="balance.edit" label="Edit" title={`Change ${key} on all nodes`} fields={{value: {label: "Value"}}} read={() => read(key)}
        command={({value}) => command("admin", "balance", "set", "FILE", `${key}=${value}`)}
        run={({value, version}) => post("/balance", {set: {[key]: value}, expected_version: Number(version)})}/>,
    }}/></details>
  </Card>;
}

function Balancing({reports}: {reports: Report<Status>[]}): VNode {
  const nodes = current(reports).flatMap(({node, admission}) => admission ? [{...admission, node}] : []);
  const legs = nodes.flatMap(({node, legs}) => legs.map(one => ({...one, node}))).sort((a, b) => b.demand - a.demand).slice(0, heaviestShown);
  const settled = current(reports).flatMap(({node, settings}) => settings ? [{node, settings}] : []).sort((a, b) => b.settings.version - a.settings.version);
  return <>
    <Silent among={reports}/>
    {settled.filter(one => one.settings.mistakes).map(one => <Notice tone="warn"><Text of={`${one.node} does not use the newest settings: ${one.settings.mistakes}`}/></Notice>)}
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
    {settled.length > 0 && <BalanceSettings node={settled[0].node} of={settled[0].settings}/>}
  </>;
}

export function Balance(): VNode {
  return <Page title="Balancing"><Show of={useLoaded(() => getAll<Status>("/balance"), 1000)}>{reports => <Balancing reports={reports}/>}</Show></Page>;
}
