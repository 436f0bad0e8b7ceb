// The accounts of customers, with their limits.
import type {VNode} from "preact";
import {get, post} from "../api";
import type {FileLimits} from "../file_orders";
import {bytes, command, count, link} from "../format";
import {type Place, useLoaded} from "../hooks";
import {shownKey} from "../identities";
import {bytesIn, exactSize, listOfWords, networks as networkList} from "../inputs";
import {Action} from "../parts/action";
import {allClasses} from "../parts/class_change";
import {countField, sizeField, type Field} from "../parts/field";
import {Card, Page, Show, State, Table} from "../parts/widgets";
import type {Fields} from "../signing";
import {limitsText} from "./file_export";

interface Tenant {account: string, name: string, state: string, weight: number, requests_per_second: number, bytes_per_second: number, space_bytes: number}
interface Row {tenant: Tenant, used_bytes: number, files: FileLimits | null}
interface Report {tenants: Row[], next: string, access_key: string, secret_key: string, exports: string[]}

const order = (action: string, tenant: string, more = {}): Promise<Report> => post("/v1/tenants", {action, tenant, ...more});
const current = async ({account}: Tenant): Promise<Row> => (await order("LIST", account)).tenants[0];

const limitFields: Record<string, Field> = {
  weight: {label: "Weight", least: 1, most: 1000, help: "A busy node shares its time between tenants by their weights."},
  requests: countField("Requests per second"), bandwidth: sizeField("Bytes per second"), space: sizeField("Space"),
};

/** The cluster takes 0 for no limit. */
function Limits({of}: {of: Tenant}): VNode {
  const read = async (): Promise<Fields> => {
    const {weight, requests_per_second, bytes_per_second, space_bytes} = (await current(of)).tenant, size = (one: number): string => one ? exactSize(one) : "";
    return {weight: String(weight), requests: String(requests_per_second || ""), bandwidth: size(bytes_per_second), space: size(space_bytes)};
  };
  const option = (text: string): string => text.replace(" ", "") || "0";
  return <Action form="tenant.limits" label="Limits" title={`Set the weight and limits of ${of.name}`} fields={limitFields} read={read}
    command={({weight, requests, bandwidth, space}) =>
      command("tenant", "set", "FILE", of.name, "--weight", weight, "--requests", option(requests), "--bytes", option(bandwidth), "--space", option(space))}
    run={({weight, requests, bandwidth, space}) => order("SET", of.account,
      {weight: Number(weight), requests_per_second: Number(requests), bytes_per_second: bytesIn(bandwidth || "0"), space_bytes: bytesIn(space || "0")})}>
    <p class="muted">A limit of 0 means none.</p>
  </Action>;
}

const classNames = async (): Promise<string[]> => (await allClasses()).map(one => one.name);
const fileFields: Record<string, Field> = {
  buckets: {label: "File buckets that it may have", least: 0, help: "With 0, the account can change nothing itself."},
  networks: {label: "Networks within which it may export", hint: "10.1.0.0/16", optional: true, clean: networkList},
  classes: {label: "Classes that it may choose", optional: true, suggestions: classNames, help: "Its new buckets get the first by default."},
  snapshots: {label: "Snapshots of each bucket", least: 0},
  root: {label: "Clients and uploads may get the user 0", check: true},
};

function FileLimitsAction({of}: {of: Tenant}): VNode {
  const read = async (): Promise<Fields> => {
    const {buckets = 0, networks = [], classes = [], snapshots = 0, root} = (await current(of)).files ?? {};
    return {buckets: String(buckets), networks: networks.join(", "), classes: classes.join(", "), snapshots: String(snapshots), root: root ? "yes" : ""};
  };
  const list = (name: string, text: string): string[] => listOfWords(text).length > 0 ? [`--${name}`, listOfWords(text).join(",")] : [`--no-${name}`];
  const entered = ({buckets, networks, classes, snapshots, root}: Fields): FileLimits =>
    ({buckets: Number(buckets), networks: listOfWords(networks), classes: listOfWords(classes), snapshots: Number(snapshots), root: !!root});
  return <Action form="tenant.file_limits" label="File limits" title={`Set what ${of.name} may do with file buckets in this region`} fields={fileFields} read={read}
    command={({buckets, networks, classes, snapshots, root}) => command("tenant", "files", "FILE", of.name, "--buckets", buckets, ...list("networks", networks),
      ...list("classes", classes), "--snapshots", snapshots, "--root", root ? "on" : "off")}
    run={async values => [`The file limits of ${of.name} are set.`, ...(await order("FILES", of.account, {files: entered(values)})).exports].join(" ")}>
    <p class="muted">An export that the account has made is closed while it lies outside these limits.</p>
  </Action>;
}

function Changes({of: {tenant, files}}: {of: Row}): VNode | null {
  const {name, account, state} = tenant, isActive = state === "ACTIVE", label = isActive ? "Suspend" : "Resume";
  const commandFor = (verb: string) => (): string => command("tenant", verb, "FILE", name);
  if (state === "DELETED") return null;
  if (name === "default") return files && <div class="row"><FileLimitsAction of={tenant}/></div>;
  return <div class="row many">
    <Limits of={tenant}/>
    {files && <FileLimitsAction of={tenant}/>}
    <Action form="tenant.reset_key" label="Reset key" danger title={`Reset the root key of ${name}`} command={commandFor("reset-key")}
      run={() => order("RESET_KEY", account).then(made => shownKey(made.access_key, made.secret_key))}>
      <p>All keys of the tenant's root user stop working, with their sessions and links. It gets one new key. Other users keep theirs.</p>
    </Action>
    <Action form="tenant.switch" label={label} danger={isActive} title={`${label} the tenant ${name}`} command={commandFor(label.toLowerCase())}
      run={() => order(label.toUpperCase(), account)}>
      {isActive && <p>Its keys, and everybody's requests for its buckets, are then refused. Its data stay.</p>}
    </Action>
    <Action form="tenant.delete" label="Delete" danger title={`Delete the tenant ${name}`} command={commandFor("delete")} run={() => order("DELETE", account)}>
      <p>Its users, keys and policies are lost for good. It must have no buckets.</p>
    </Action>
  </div>;
}

const limitsOf = (one: Tenant): string => [one.requests_per_second && `${count(one.requests_per_second)} requests/s`,
  one.bytes_per_second && `${bytes(one.bytes_per_second)}/s`, one.space_bytes && bytes(one.space_bytes)].filter(Boolean).join(", ");

export function Tenants({after = ""}: Place): VNode {
  return <Page title="Tenants" actions={<Action form="tenant.create" label="Create tenant" title="Create a tenant" primary fields={{name: {label: "Name"}}}
    conflict="refused by the node" command={({name}) => command("tenant", "create", "FILE", name)}
    run={({name}) => order("CREATE", name).then(made => shownKey(made.access_key, made.secret_key))}><p>The key of its root user is shown only once.</p></Action>}>
    <Show of={useLoaded(() => get<Report>(`/tenants/${encodeURIComponent(after)}`), 10_000)}>{({tenants, next}) => <Card>
      <Table rows={tenants} id={one => one.tenant.account} empty="The cluster has no tenants." columns={{
        "Name": ({tenant}) => <><p><a href={link("usage", {tenant: tenant.account})}>{tenant.name}</a></p><small><code>{tenant.account}</code></small></>,
        "State": ({tenant}) => <State of={tenant.state.toLowerCase()}/>,
        "Space": one => bytes(one.used_bytes),
        "Weight": ({tenant}) => tenant.weight,
        "Limits": ({tenant, files}) => <p class="sentence">{[limitsOf(tenant), files && limitsText(files)].filter(Boolean).join("; ") || "–"}</p>,
        "": one => <Changes of={one}/>,
      }}/>
      {next && <a href={link("tenants", {after: next})}>Next page</a>}
    </Card>}</Show>
  </Page>;
}
