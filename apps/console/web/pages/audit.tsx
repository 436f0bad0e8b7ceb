// The audit records of all nodes. An operator sees all of them, and a user those of the account.
import type {VNode} from "preact";
import {get, post} from "../api";
import {callJson} from "../aws";
import {bytes, command, count, link, visible, when} from "../format";
import {reloadAll, useLoaded, type Place} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Lines, Notice, Page, Show, Table, Text} from "../parts/widgets";
import {session} from "../session";

interface Entry {
  id: string, time: string, node: string, category: string, service: string, operation: string, caller?: string, access_key?: string, account?: string,
  source?: string, bucket?: string, key?: string, error?: string, details?: Record<string, string>, objects?: unknown[],
}
interface Found {records: Entry[], cursor: string, more: boolean, complete: boolean}
interface NodeAudit {
  node: string, requests: string, target: string, spool_bytes: number, waiting_bytes: number, lost: number, unclean_stops: number, error: string,
}

const pageSize = 100, callsMax = 10;
const filters = {caller: "User or key", bucket: "Bucket", prefix: "Key prefix", operation: "Operation", request: "Request id"};

async function findPage({caller = "", bucket = "", prefix = "", operation = "", request = "", denied}: Place, cursor: string, limit: number): Promise<Found> {
  const common = {caller, bucket, prefix, operation};
  if (!session.ticket)
    return callJson("/", {"dunlin-audit": "", ...common, "request-id": request, denied: String(Boolean(denied)), cursor, "max-records": String(limit)});
  const page = await post<{records: string[], cursor: string, more: boolean, missing_nodes: string[], skipped: boolean}>(
    "/v1/audit/records", {filter: {...common, request_id: request, denied: Boolean(denied)}, cursor, limit});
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

function subject({bucket, key, details = {}, objects}: Entry): string {
  const place = [bucket, key].filter(Boolean).join("/") + (objects ? ` (${count(objects.length)} objects)` : "");
  return place || Object.entries(details).filter(([name]) => name !== "on_behalf_of").map(([, value]) => value).join(", ");
}

const callerOf = ({details, caller, access_key, account}: Entry): string =>
  details?.on_behalf_of ?? caller?.replace(/^arn:aws:\w+::0{12}:/, "") ?? access_key ?? account ?? "not signed in";

function Filter({place}: {place: Place}): VNode {
  return <form class="row filters" onSubmit={event => {
    event.preventDefault();
    location.hash = link("audit", Object.fromEntries([...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value)]).filter(one => one[1])));
    reloadAll();
  }}>
    {Object.entries(filters).map(([name, label]) => <input type="search" name={name} aria-label={label} placeholder={label} defaultValue={place[name]}/>)}
    <label class="check"><input type="checkbox" name="denied" defaultChecked={Boolean(place.denied)}/>Only denials</label>
    <button>Search</button>
  </form>;
}

function Spools(): VNode {
  return <Show of={useLoaded(() => get<{nodes: NodeAudit[], missing_nodes?: string[]}>("/v1/audit"), 5000)}>{({nodes, missing_nodes = []}) =>
    <Card title="Nodes" actions={nodes.some(one => one.lost + one.unclean_stops > 0) &&
      <Action label="Acknowledge" command={() => command("audit", "acknowledge", "FILE")} run={() => post("/v1/audit", {acknowledge: true})}/>}>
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
    </Card>
  }</Show>;
}

export function Audit(place: Place): VNode {
  return <Page title="Audit log">
    <Filter place={place}/>
    <Show of={useLoaded(() => find(place))}>{({records, cursor, more, complete}) => <>
      {!complete && <Notice tone="warn">Some records are missing, because a node does not answer or its files are damaged.</Notice>}
      <Card title="Records" actions={more && <a href={link("audit", {...place as Record<string, string>, cursor})}>Older</a>}>
        <Table rows={records} id={one => one.id} empty={more ? "No recent record matches." : "No record matches."} columns={{
          Time: one => when(one.time),
          Caller: one => <><Text of={callerOf(one)}/><br/><small><Text of={one.source ?? ""}/></small></>,
          Operation: one => <details><summary>{visible(`${one.service}: ${one.operation}`)}</summary><Lines of={JSON.stringify(one, null, 2)}/></details>,
          Subject: one => <Text of={subject(one)}/>,
          Result: one => <Badge tone={one.category === "denial" ? "bad" : one.error ? "warn" : "quiet"}>{visible(one.error ?? (one.category === "denial" ? "partly denied" : "ok"))}</Badge>,
        }}/>
      </Card>
    </>}</Show>
    {session.ticket && <Spools/>}
  </Page>;
}
