// The sealing keys that the nodes have loaded, and the secrets that they protect.
import type {VNode} from "preact";
import {get} from "../api";
import {count, plural} from "../format";
import {useLoaded} from "../hooks";
import {Badge, Card, Notice, Page, Show, Table, Text} from "../parts/widgets";

interface Report {
  refusal: string, obstacle: string, sealed_secrets: number, plain_secrets: number, lost_secrets: number, lost_access_keys: string[],
  keys: {name: string, seals: boolean, lacking_nodes: string[]}[],
}

export function Sealing(): VNode {
  return <Page title="Sealing keys">
    <Show of={useLoaded(() => get<Report>("/v1/sealing"), 10000)}>{report => report.refusal ? <Notice tone="warn"><Text of={report.refusal}/></Notice> : <>
      {report.obstacle && <Notice tone="warn">Nothing is rewrapped, because <Text of={report.obstacle}/>.</Notice>}
      <Card>
        <p class="muted">These keys encrypt the secrets that the cluster stores. Each node loads them from the file <code>sealing-keys</code>.</p>
        <Table rows={report.keys} empty="The cluster has no sealing key." columns={{
          "Key": one => <code>{one.name}</code>,
          "State": one => <Badge tone={one.seals ? "ok" : "quiet"}>{one.seals ? "seals new data" : "only opens data"}</Badge>,
          "Not loaded by": one => one.lacking_nodes.join(", ") || "–",
        }}/>
        <p>Of the users' secret keys, {count(report.sealed_secrets)} {report.sealed_secrets === 1 ? "is" : "are"} sealed,
          and {count(report.plain_secrets)} {report.plain_secrets === 1 ? "is" : "are"} in plain text. <code>dunlin sealing status</code> counts what still needs an older key.</p>
      </Card>
      {report.lost_secrets > 0 && <>
        <Notice tone="bad">{plural(report.lost_secrets, "access key does", "access keys do")} not work, because no node has the sealing key.</Notice>
        <Card><Table rows={report.lost_access_keys} empty="" columns={{"Access key": one => <Text of={one}/>}}/></Card>
      </>}
    </>}</Show>
  </Page>;
}
