import type {VNode} from "preact";
import {get, post} from "../api";
import {command, link} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Action} from "../parts/action";
import {Card, Page, Show, Table, Text} from "../parts/widgets";

interface Buckets {buckets: {name: string, files: {clients: string[], read_only: boolean, trust_root: boolean, restoring: boolean}}[]}
interface Clients {next: string, clients: {owner: string, address: string, nodes: string[], adoptions: number}[]}

const networks = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

export function Files({after = ""}: Place): VNode {
  return <Page title="File service">
    <Card title="Exports" actions={<Action label="Create file bucket" fields={{bucket: {label: "Name"}, clients: {label: "Networks that may mount it", hint: "10.0.0.0/24"}}}
      command={({bucket, clients}) => command("bucket", "create", "FILE", bucket, "--files", "--clients", networks(clients).join(","))}
      run={({bucket, clients}) => post("/v1/buckets", {action: "CREATE", bucket, files: {clients: networks(clients)}})}/>}>
      <Show of={useLoaded(() => get<Buckets>("/v1/buckets"), 5000)}>{({buckets}) => <Table rows={buckets} empty="There are no file buckets." columns={{
        Bucket: one => one.name,
        Networks: ({files}) => <Text of={files.restoring ? "closed until its restore has finished" : files.clients.join(", ") || "closed"}/>,
        Access: one => one.files.read_only ? "read-only" : "read and write",
        Root: one => one.files.trust_root ? "trusted" : "squashed",
      }}/>}</Show>
    </Card>
    <Card title="Sessions"><Show of={useLoaded(() => get<Clients>(`/nfs-clients/${encodeURIComponent(after)}`), 2000)}>{({clients, next}) => <>
      <Table rows={clients} empty="No client has mounted a bucket." columns={{
        "Client": one => <Text of={one.owner}/>, "Address": one => one.address, "Served by": one => one.nodes.join(", "), "Moves": one => one.adoptions,
      }}/>
      {next && <a href={link("files", {after: next})}>Next page</a>}
    </>}</Show></Card>
  </Page>;
}
