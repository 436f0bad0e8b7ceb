import type {VNode} from "preact";
import {get, post} from "../api";
import {command, link} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Action} from "../parts/action";
import {Card, Page, Show, Table, Text} from "../parts/widgets";

interface Buckets {buckets: {name: string, files: {clients: string[], read_only: boolean, trust_root: boolean, restoring: boolean}}[]}
interface Clients {next: string, clients: {id: string, owner: string, address: string, nodes: string[], adoptions: number}[]}
interface Held {next: string, locks: {inode: string, client: string, first: string, last: string, exclusive: boolean}[]}

const networks = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

function Locks({bucket, after}: {bucket: string, after: string}): VNode {
  const held = useLoaded(() => get<Held>(`/nfs-locks/${encodeURIComponent(bucket)}/${encodeURIComponent(after)}`), 2000);
  return <Page title="File service">
    <Card title={`Locks in ${bucket}`} actions={<small>On a client, <code>find -inum</code> finds the file of an inode.</small>}>
      <Show of={held}>{({locks, next}) => <>
        <Table rows={locks} empty={after || next ? "This page has no locks." : "No client holds a lock."} columns={{
          "Inode": one => one.inode, "Bytes": one => `${one.first} to ${one.last}`, "Type": one => one.exclusive ? "write" : "read",
          "Client id": one => <code>{one.client}</code>,
        }}/>
        {next && <a href={link("files", {bucket, after: next})}>Next page</a>}
      </>}</Show>
    </Card>
  </Page>;
}

function Service({after}: {after: string}): VNode {
  return <Page title="File service">
    <Card title="Exports" actions={<Action label="Create file bucket" fields={{bucket: {label: "Name"}, clients: {label: "Networks that may mount it", hint: "10.0.0.0/24"}}}
      command={({bucket, clients}) => command("bucket", "create", "FILE", bucket, "--files", "--clients", networks(clients).join(","))}
      run={({bucket, clients}) => post("/v1/buckets", {action: "CREATE", bucket, files: {clients: networks(clients)}})}/>}>
      <Show of={useLoaded(() => get<Buckets>("/v1/buckets"), 5000)}>{({buckets}) => <Table rows={buckets} empty="There are no file buckets." columns={{
        Bucket: one => one.name,
        Networks: ({files}) => <Text of={files.restoring ? "closed until its restore has finished" : files.clients.join(", ") || "closed"}/>,
        Access: one => one.files.read_only ? "read-only" : "read and write",
        Root: one => one.files.trust_root ? "trusted" : "squashed",
        Locks: one => <a href={link("files", {bucket: one.name})}>Show locks</a>,
      }}/>}</Show>
    </Card>
    <Card title="Sessions"><Show of={useLoaded(() => get<Clients>(`/nfs-clients/${encodeURIComponent(after)}`), 2000)}>{({clients, next}) => <>
      <Table rows={clients} empty="No client has mounted a bucket." columns={{
        "Id": one => <code>{one.id}</code>,
        "Client": one => <Text of={one.owner}/>, "Address": one => one.address, "Served by": one => one.nodes.join(", "), "Moves": one => one.adoptions,
      }}/>
      {next && <a href={link("files", {after: next})}>Next page</a>}
    </>}</Show></Card>
  </Page>;
}

export const Files = ({bucket, after = ""}: Place): VNode => bucket ? <Locks bucket={bucket} after={after}/> : <Service after={after}/>;
