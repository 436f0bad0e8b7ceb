// The background jobs of all nodes. Those that fail come first.
import type {VNode} from "preact";
import {current, getAll} from "../api";
import {bytes, count, duration} from "../format";
import {useLoaded} from "../hooks";
import {Badge, Card, Notice, Page, Show, Table, Text, type Tone} from "../parts/widgets";

interface Job {
  name: string, state: string, more: boolean, last_success_ms: number, last_error_ms: number, last_error: string,
  failures: number, items: number, bytes: number,
}

const tones: Record<string, Tone> = {FAILING: "bad", RETRYING: "warn", OK: "ok"};
const urgency = (job: Job): number => ["RETRYING", "FAILING"].indexOf(job.state);
const ago = (now: number, then: number): string => then > 0 ? `${duration(Math.max(now - then, 0))} ago` : "never";

export function Jobs(): VNode {
  return <Page title="Jobs">
    <Show of={useLoaded(() => getAll<{now_ms: number, jobs: Job[]}>("/v1/jobs"), 2000)}>{reports => <>
      {reports.filter(one => one.error || !one.body).map(one =>
        <Notice tone="warn">This table lacks node {one.node}: {one.error || "it has not answered yet"}.</Notice>)}
      <Card><Table rows={current(reports).flatMap(({node, now_ms, jobs}) => jobs.map(one => ({...one, node, now_ms})))
        .sort((a, b) => urgency(b) - urgency(a) || a.name.localeCompare(b.name))} empty="No node reports a job." columns={{
        "Job": one => one.name,
        "Node": one => one.node,
        "State": one => <Badge tone={tones[one.state] ?? "quiet"}>{one.state.toLowerCase()}</Badge>,
        "Last success": one => ago(one.now_ms, one.last_success_ms),
        "Failures": one => count(one.failures),
        "Items": one => `${count(one.items)} (${bytes(one.bytes)})`,
        "Backlog": one => one.more ? "yes" : "–",
        "Last error": one => one.last_error ? <><Text of={one.last_error}/><br/><small>{ago(one.now_ms, one.last_error_ms)}</small></> : "–",
      }}/></Card>
    </>}</Show>
  </Page>;
}
