import type {VNode} from "preact";
import {get, post} from "../api";
import {describe, rulesOf, type ExportRule, type FileBucket} from "../file_orders";
import {command, link} from "../format";
import {useLoaded, type Place} from "../hooks";
import {listOfWords, networks} from "../inputs";
import {kmsKeyNames} from "../operator_lists";
import {Action} from "../parts/action";
import {Badge, Card, Page, Show, Table, Tabs, Text} from "../parts/widgets";
import {newBucketField} from "../places";
import type {Fields} from "../signing";
import {encryptionFields} from "./bucket_settings";
import {bucketViews} from "./file_bucket";
import {FileSystem, fileTabs} from "./file_system";

interface Buckets {buckets: FileBucket[]}
interface Clients {next: string, clients: {id: string, owner: string, address: string, nodes: string[], adoptions: number, silent: boolean, callback_node: string}[]}

function Encryption({bucket, now}: {bucket: string, now?: string}): VNode {
  const read = async (): Promise<Fields> => {
    const [algorithm, key = ""] = ((await describe(bucket)).bucket.encryption ?? "").split(" ");
    return {algorithm, key};
  };
  const keys = async (): Promise<string[]> => kmsKeyNames((await describe(bucket)).bucket.account);
  return <Action form="file_encryption.edit" label={now ? "Change key" : "Encrypt"} title={`Set the encryption of ${bucket}`} read={read}
    fields={encryptionFields(async () => !(await read()).algorithm, keys)}
    command={({algorithm, key}) => command("bucket", "encrypt", "FILE", bucket, ...algorithm === "aws:kms" ? ["--kms-key", key || "default"] : [])}
    run={({algorithm, key}) => post("/v1/buckets", {action: "ENCRYPT", bucket, encryption: algorithm, kms_key: key})}>
    <p>This applies to later writes. Existing contents stay as they are, and encryption cannot be turned off.</p>
  </Action>;
}

// These show the most that any rule allows.

const accessOf = (rules: ExportRule[]): string => rules.some(one => !one.read_only) ? "read and write" : "read-only";
const rootOf = (rules: ExportRule[]): VNode | string => rules.some(one => one.trust_root && !one.users?.squash_all) ? <Badge tone="warn">trusted</Badge>
  : rules.every(one => one.users?.squash_all) ? "squashed, like all users" : "squashed";
const securityOf = (rules: ExportRule[]): string => (rules.some(one => one.security.length === 0) ? "any" : [...new Set(rules.flatMap(one => one.security))].join(", ")) +
  (rules.every(one => one.needs_tls) ? " over TLS" : "");
const ifOpen = (show: (rules: ExportRule[]) => VNode | string) => ({files}: FileBucket) => files.clients.length > 0 ? show(rulesOf(files)) : "–";

function Service({after}: {after: string}): VNode {
  const fields = {bucket: newBucketField, clients: {label: "Networks that may mount it", hint: "10.0.0.0/24", clean: networks}};
  return <Page title="File service">
    <Card title="Exports" actions={<Action form="file_bucket.create" label="Create file bucket" title="Create a file bucket" fields={fields} conflict="refused by the node"
      command={({bucket, clients}) => command("bucket", "create", "FILE", bucket, "--files", "--clients", listOfWords(clients).join(","))}
      run={({bucket, clients}) => post("/v1/buckets", {action: "CREATE", bucket, files: {clients: listOfWords(clients)}}).then(() => `The file bucket ${bucket} is created.`)}/>}>
      <Show of={useLoaded(() => get<Buckets>("/v1/buckets"), 5000)}>{({buckets}) => <>
        <Table rows={buckets} id={one => one.name} empty="There are no file buckets." columns={{
          "Bucket": one => <a href={link("files", {bucket: one.name})}>{one.name}</a>,
          "Networks": ({files}) => <Text of={files.restoring ? "closed until its restore has finished"
            : files.conversion !== "DONE" ? "closed until its conversion has finished" : rulesOf(files).flatMap(one => one.clients).join(", ") || "closed"}/>,
          "Access": ifOpen(accessOf), "Root": ifOpen(rootOf), "Security": ifOpen(securityOf),
          "Partitions": one => one.partitions,
          "Encryption": one => one.encryption || "none",
          "": one => <Encryption bucket={one.name} now={one.encryption}/>,
        }}/>
        {buckets.some(one => one.files.rules.length > 0) && <small>For a bucket with several rules, the table shows the most that any of them allows.</small>}
      </>}</Show>
    </Card>
    <Card title="Sessions"><Show of={useLoaded(() => get<Clients>(`/nfs-clients/${encodeURIComponent(after)}`), 2000)}>{({clients, next}) => <>
      <Table rows={clients} empty="No client has mounted a bucket." columns={{
        "Id": one => <code>{one.id}</code>,
        "Client": one => <Text of={one.owner}/>, "Address": one => one.address, "Served by": one => one.nodes.join(", "), "Moves": one => one.adoptions,
        "Lease": one => <Badge tone={one.silent ? "warn" : "ok"}>{one.silent ? "expired" : "current"}</Badge>, "Back channel": one => one.callback_node || "none",
      }}/>
      {clients.some(one => one.silent) && <small>A client whose lease has expired keeps its opens and locks until another client wants them.</small>}
      {next && <a href={link("files", {after: next})}>Next page</a>}
    </>}</Show></Card>
  </Page>;
}

export function Files({bucket, show = "Export", after = ""}: Place): VNode {
  const View = bucketViews.get(show);
  if (!bucket || !(View || fileTabs.includes(show))) return <Service after={after}/>;
  const tabs = Object.fromEntries([...fileTabs, ...bucketViews.keys()].map(name => [name, link("files", {bucket, show: name})]));
  return <Page title={bucket} actions={<Tabs of={tabs} chosen={show}/>}>
    {View ? <View bucket={bucket} after={after}/> : <FileSystem page="files" bucket={bucket} show={show} after={after}/>}
  </Page>;
}
