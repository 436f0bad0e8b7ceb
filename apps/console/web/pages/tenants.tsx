// The accounts of customers, with their limits.
import type {VNode} from "preact";
import {get, post} from "../api";
import {bytes, command, count, link} from "../format";
import {type Place, useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Card, Page, Show, State, Table} from "../parts/widgets";

interface Tenant {account: string, name: string, state: string, weight: number, requests_per_second: number, bytes_per_second: number, space_bytes: number}
interface Report {tenants: {tenant: Tenant, used_bytes: number}[], next: string, access_key: string, secret_key: string}

async function create(tenant: string): Promise<string> {
  const made = await post<Report>("/v1/tenants", {action: "CREATE", tenant});
  return `The keys of its root user are shown only now:\nAWS_ACCESS_KEY_ID=${made.access_key}\nAWS_SECRET_ACCESS_KEY=${made.secret_key}`;
}

function Changes({of}: {of: Tenant}): VNode | null {
  const state = of.state.toLowerCase();
  if (of.name === "default" || state === "deleted") return null;
  return <div class="row">{[state === "active" ? "Suspend" : "Resume", "Delete"].map(label =>
    <Action key={label} label={label} danger={label !== "Resume"} title={`${label} ${of.name}?`} command={() => command("tenant", label.toLowerCase(), "FILE", of.name)}
      run={() => post("/v1/tenants", {action: label.toUpperCase(), tenant: of.account})}/>)}</div>;
}

const limitsOf = (one: Tenant): string => [one.requests_per_second && `${count(one.requests_per_second)} requests/s`,
  one.bytes_per_second && `${bytes(one.bytes_per_second)}/s`, one.space_bytes && bytes(one.space_bytes)].filter(Boolean).join(", ") || "–";

export function Tenants({after = ""}: Place): VNode {
  return <Page title="Tenants" actions={
    <Action label="Create tenant" fields={{name: {label: "Name"}}} command={({name}) => command("tenant", "create", "FILE", name)} run={({name}) => create(name)}/>}>
    <Show of={useLoaded(() => get<Report>(`/tenants/${encodeURIComponent(after)}`), 10_000)}>{({tenants, next}) => <Card>
      <Table rows={tenants} id={one => one.tenant.account} empty="The cluster has no tenants." columns={{
        "Name": ({tenant}) => <a href={link("usage", {tenant: tenant.account})}>{tenant.name}</a>,
        "Account": ({tenant}) => <code>{tenant.account}</code>,
        "State": ({tenant}) => <State of={tenant.state.toLowerCase()}/>,
        "Weight": ({tenant}) => tenant.weight,
        "Limits": ({tenant}) => limitsOf(tenant),
        "Measured space": one => bytes(one.used_bytes),
        "": ({tenant}) => <Changes of={tenant}/>,
      }}/>
      {next && <a href={link("tenants", {after: next})}>Next page</a>}
    </Card>}</Show>
  </Page>;
}
