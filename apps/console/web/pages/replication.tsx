// The standbys and replication rules of this region, with their lag.
import type {VNode} from "preact";
import {get, post} from "../api";
import {bytes, command, count, duration, moment} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Page, Show, Table, Text} from "../parts/widgets";

interface Link {
  bucket: string, kind: string, peer: string, state: string, synchronous: boolean,
  rows: number, bytes: number, oldest_age_ms: number, complete_ms: number, last_error: string,
}

export function Replication(): VNode {
  return <Page title="Replication">
    <Show of={useLoaded(() => get<{links: Link[]}>("/v1/replication"), 2000)}>{({links}) =>
      <Card><Table rows={links} id={one => `${one.bucket} ${one.kind} ${one.peer}`} empty="No bucket has a standby or a replication rule." columns={{
        "Bucket": one => one.bucket,
        "Peer": one => <>{one.peer}<br/><small>{one.synchronous ? "synchronous " : ""}{one.kind}</small></>,
        "State": one => ["stranded", "failed over"].includes(one.state) ? <Badge tone="bad">{one.state}</Badge>
          : one.last_error ? <Badge tone="warn">{one.state}, with errors</Badge> : one.state,
        "Lag": one => one.complete_ms > 0 ? `complete up to ${moment(one.complete_ms)}` : `${count(one.rows)} (${bytes(one.bytes)})`,
        "Oldest": one => one.rows > 0 ? duration(one.oldest_age_ms) : "–",
        "Last error": one => one.last_error ? <Text of={one.last_error}/> : "–",
        "": one => one.kind === "standby" && one.state === "serving" && <Action form="standby.switch" label="Switch" danger
          title={`Switch ${one.bucket} to its standby in ${one.peer}`} command={() => command("standby", "switch", "FILE", one.bucket)}
          run={() => post("/v1/replication", {action: "SWITCH", bucket: one.bucket})}>
          <p>No data are lost, and S3 requests fail for a moment. NFS clients lose their locks, and must mount the bucket again in {one.peer}.</p>
        </Action>,
      }}/></Card>
    }</Show>
  </Page>;
}
