// The event targets, with their backlogs and their last errors.
import type {VNode} from "preact";
import {get, post} from "../api";
import {bytes, command, count, duration} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Page, Show, Table, Text} from "../parts/widgets";

interface Target {
  name: string, arn: string, address: string, events: number, bytes: number, full_percent: number,
  oldest_age_ms: number, dropped: number, last_error: string, error_age_ms: number, warning: string,
}

export function Events(): VNode {
  return <Page title="Events">
    <Show of={useLoaded(() => get<{targets: Target[]}>("/v1/events"), 2000)}>{({targets}) =>
      <Card><Table rows={targets} id={one => one.name} empty="The cluster's settings name no target." columns={{
        "Target": one => <>{one.name}<br/><small><Text of={one.arn}/></small></>,
        "Address": one => <>{one.address || <Badge tone="bad">not in the settings</Badge>}
          {one.warning && <><br/><small>Warning: <Text of={one.warning}/></small></>}</>,
        "Backlog": one => `${count(one.events)} (${bytes(one.bytes)})`,
        "Full": one => one.full_percent < 50 ? `${one.full_percent} %` : <Badge tone="bad">{`${one.full_percent} %`}</Badge>,
        "Oldest": one => one.events > 0 ? duration(one.oldest_age_ms) : "–",
        "Dropped": one => count(one.dropped),
        "Last error": one => one.last_error ? <><Text of={one.last_error}/><br/><small>{duration(one.error_age_ms)} ago</small></> : "–",
        "": one => <Action form="target.test" label="Test" title={`Send a test event to ${one.name}`} command={() => command("events", "test", "FILE", one.name)}
          run={() => post("/v1/events", {action: "TEST", target: one.name}).then(() => `The target ${one.name} has taken the test event.`)}/>,
      }}/></Card>
    }</Show>
  </Page>;
}
