import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {get} from "../api";
import {when} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Card, NodeChoice, Page, Show, State, Table, Text} from "../parts/widgets";
import {site} from "../session";

interface Line {time: string, level: string, event: string, fields: string}

function parse(line: string): Line {
  // This keeps numbers of 64 bits exact.
  const {time, level, event} = JSON.parse(line), start = line.indexOf(",", line.indexOf('"event":'));
  return {time, level, event, fields: start < 0 ? "" : line.slice(start + 1, -1)};
}

export function Log({node = site.node}: Place): VNode {
  const [filter, setFilter] = useState("");
  const log = useLoaded(() => get<{lines: string[]}>("/log", node), 2000);
  return <Page title="Log" actions={<>
    <input type="search" aria-label="Filter" placeholder="Filter" onInput={event => setFilter(event.currentTarget.value)}/><NodeChoice page="log" node={node}/>
  </>}>
    <Card><Show of={log}>{({lines}) => <Table rows={lines.filter(one => one.includes(filter)).reverse().map(parse)} empty="No line matches." columns={{
      Time: one => when(one.time), Level: one => <State of={one.level}/>, Event: one => one.event, Fields: one => <code><Text of={one.fields}/></code>,
    }}/>}</Show></Card>
  </Page>;
}
