// The audit records of all nodes. An operator sees all of them, and a user those of the account.
import type {VNode} from "preact";
import {get, post} from "../api";
import {callJson} from "../aws";
import {bytes, command, count, link, plural, visible, when} from "../format";
import {useLoaded, type Loaded, type Place} from "../hooks";
import {Action} from "../parts/action";
import {Filters, type Filter} from "../parts/filters";
import {Badge, Card, Lines, Notice, Page, Show, Table, Text} from "../parts/widgets";
import {session} from "../session";

interface Entry {
  id: string, time: string, node: string, category: string, service: string, operation: string, caller?: string, access_key?: string, account?: string,
  source?: string, bucket?: string, key?: string, error?: string, details?: Record<string, string>, objects?: {key: string}[],
}
interface Found {records: Entry[], cursor: string, more: boolean, complete: boolean}
interface NodeAudit {
  node: string, requests: string, target: string, spool_bytes: number, waiting_bytes: number, lost: number, unclean_stops: number, error: string,
}

const pageSize = 100, callsMax = 10, keysShown = 5;
const filters: Record<string, Filter> = {
  caller: {label: "User or key"}, bucket: {label: "Bucket"}, prefix: {label: "Key prefix"}, operation: {label: "Operation contains"}, request: {label: "Request id"},
  since: {label: "From", type: "datetime-local"}, until: {label: "Until", type: "datetime-local"}, denied: {label: "Only denials", type: "checkbox"},
};
const unrecorded: Record<string, string> = {changes: "Reads, listings and writes of objects", writes: "Reads and listings"};

async function findPage({caller = "", bucket = "", prefix = "", operation = "", request = "", since, until, denied}: Place, cursor: string, limit: number): Promise<Found> {
  // The list shows the service before the operation.
  const common = {caller, bucket, prefix, operation: operation && `*${operation.replace(/^\w+: */, "")}*`};
  const [since_ms, until_ms] = [since, until].map(one => Date.parse(one ?? "") || undefined), iso = (ms: number): string => new Date(ms).toISOString();
  if (!session.ticket) return callJson("/", {
    "dunlin-audit": "", ...common, "request-id": request, "denied": String(Boolean(denied)), cursor, "max-records": String(limit),
    ...since_ms && {since: iso(since_ms)}, ...until_ms && {until: iso(until_ms)},
  });
  const page = await post<{records: string[], cursor: string, more: boolean, missing_nodes: string[], skipped: boolean}>(
    "/v1/audit/records", {filter: {...common, request_id: request, since_ms, until_ms, denied: Boolean(denied)}, cursor, limit});
  return {...page, records: page.records.map(one => JSON.parse(one)), complete: page.missing_nodes.length === 0 && !page.skipped};
}

/** A call reads only a part of each spool, so a rare match takes several. */
async function find(place: Place): Promise<Found> {
  let all: Found = {records: [], cursor: place.cursor ?? "", more: true, complete: true};
  for (let calls = 0; all.more && all.records.length < pageSize && calls < callsMax; calls++) {
    const page = await findPage(place, all.cursor, pageSize - all.records.length);
    all = {...page, records: [...all.records, ...page.records], complete: all.complete && page.complete};
  }
  return all;
}

/** Of a batch, it shows the keys that the filter has found. */
function Subject({of: {bucket, key, details = {}, objects}, prefix = ""}: {of: Entry, prefix?: string}): VNode {
  const place = [bucket, key].filter(Boolean).join("/") || Object.entries(details).filter(([name]) => name !== "on_behalf_of").map(([, value]) => value).join(", ");
  if (!objects) return <Text of={place}/>;
  const lines = objects.filter(one => one.key?.startsWith(prefix)).map(one => <p><Text of={`${bucket}/${one.key}`}/></p>);
  return <>
    {lines.slice(0, keysShown)}
    {lines.length > keysShown && <details><summary>and {plural(lines.length - keysShown, "more key")}</summary>{lines.slice(keysShown)}</details>}
    {lines.length < objects.length && <small>of {plural(objects.length, "key")} in the request</small>}
  </>;
}

const callerOf = ({details, caller, access_key, account}: Entry): string =>
  details?.on_behalf_of ?? caller?.replace(/^arn:aws:\w+::0{12}:/, "") ?? access_key ?? account ?? "not signed in";

interface Spools {nodes: NodeAudit[], missing_nodes?: string[]}

function Coverage({of}: {of?: Spools}): VNode {
  const narrowest = Object.keys(unrecorded).find(level => of?.nodes.some(one => one.requests === level));
  return <p class="muted">
    Changes of settings and rights, deletions and denials are recorded.{" "}
    {!of ? "Writes and reads of objects are recorded only if the operator has switched that on."
      : narrowest ? <><b>{unrecorded[narrowest]} are not recorded.</b> The setting <code>audit.requests</code> adds them.</> : "So are all other requests."}
    {" "}A node deletes its oldest records when their space is full.
  </p>;
}

function Nodes({of}: {of: Loaded<Spools | undefined>}): VNode {
  return <Show of={of}>{spools => {
    const {nodes = [], missing_nodes = []} = spools ?? {};
    return <Card title="Nodes" actions={nodes.some(one => one.lost + one.unclean_stops > 0) &&
      <Action form="audit.acknowledge" label="Acknowledge" title="Acknowledge the lost audit records" command={() => command("audit", "acknowledge", "FILE")}
        run={() => post("/v1/audit", {acknowledge: true})}><p>This sets the counts to 0, and ends their warning. The records do not come back.</p></Action>}>
      {missing_nodes.length > 0 && <Notice tone="warn">This table lacks {missing_nodes.join(", ")}, which gave no answer.</Notice>}
      <Table rows={nodes} columns={{
        "Node": one => one.node,
        "What it records": one => one.requests,
        "Spool": one => bytes(one.spool_bytes),
        "Target": one => one.target ? `${one.target}, ${bytes(one.waiting_bytes)} waiting` : "–",
        "Lost": one => one.lost > 0 ? <Badge tone="bad">{count(one.lost)}</Badge> : "0",
        "Unclean stops": one => count(one.unclean_stops),
        "Error": one => <Text of={one.error || "–"}/>,
      }}/>
    </Card>;
  }}</Show>;
}

export function Audit(place: Place): VNode {
  const spools = useLoaded(async () => session.ticket ? get<Spools>("/v1/audit") : undefined, 5000);
  const hint = /^\/|\*/.test(place.prefix ?? "") ? " A prefix is plain text, so leave out wildcards and a first slash." : "";
  return <Page title="Audit log">
    <Filters page="audit" place={place} fields={filters}/>
    <Coverage of={spools.data}/>
    <Show of={useLoaded(() => find(place))}>{({records, cursor, more, complete}) => <>
      {!complete && <Notice tone="warn">
        Some records are missing, because a node does not answer or its files are damaged.
        {place.operation && " A node that is not yet upgraded cannot search by operation."}
      </Notice>}
      <Card title="Records" actions={more && <a href={link("audit", {...place as Record<string, string>, cursor})}>Older</a>}>
        <Table rows={records} id={one => one.id} empty={(more ? "No recent record matches." : "No record matches.") + hint} columns={{
          Time: one => when(one.time),
          Caller: one => <><Text of={callerOf(one)}/><br/><small><Text of={one.source ?? ""}/></small></>,
          Operation: one => <details><summary>{visible(`${one.service}: ${one.operation}`)}</summary><Lines of={JSON.stringify(one, null, 2)}/></details>,
          Subject: one => <Subject of={one} prefix={place.prefix}/>,
          Result: one => <Badge tone={one.category === "denial" ? "bad" : one.error ? "warn" : "quiet"}>{visible(one.error ?? (one.category === "denial" ? "partly denied" : "ok"))}</Badge>,
        }}/>
      </Card>
    </>}</Show>
    {session.ticket && <Nodes of={spools}/>}
  </Page>;
}
