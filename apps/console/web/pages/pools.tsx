// Spare nodes, and what the cluster has decided about them.
import type {VNode} from "preact";
import {get} from "../api";
import {moment} from "../format";
import {useLoaded} from "../hooks";
import {Card, Notice, Page, Show, State, Table} from "../parts/widgets";

interface Decision {time_ms: number, kind: string, node: string, reason: string, done: boolean}
interface Report {pools: {name: string, open: Decision | null, history: Decision[]}[], members: {name: string, pool: string, state: string, answers: boolean}[]}

function wordsOf({kind, node, done}: Decision): string {
  const words: Record<string, string> = {take: done ? `took ${node} into use` : `advises to resume ${node}`,
    release: done ? `released ${node}` : `advises to drain ${node}`, start: `waits for ${node} to be started`, exhausted: "has no spare left"};
  return `The pool ${words[kind.toLowerCase()]}`;
}

export function Pools(): VNode {
  return <Page title="Pools">
    <Show of={useLoaded(() => get<Report>("/layout"), 3000)}>{({pools, members}) => <>
      <Card><Table rows={members.filter(one => one.pool)} empty="No node belongs to a pool." columns={{
        "Pool": one => one.pool,
        "Node": one => one.name,
        "State": one => <State of={one.state === "drained" ? "spare" : one.state}/>,
        "Answers": one => one.answers ? "yes" : "no",
      }}/></Card>
      {pools.map(pool => <Card title={`Decisions of ${pool.name}`}>
        {pool.open && <Notice tone="warn">{wordsOf(pool.open)}: {pool.open.reason}.</Notice>}
        <Table rows={[...pool.history].reverse()} columns={{
          "Time": one => moment(one.time_ms),
          "Decision": wordsOf,
          "Reason": one => one.reason,
        }}/>
      </Card>)}
    </>}</Show>
  </Page>;
}
