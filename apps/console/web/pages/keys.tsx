// The keys of SSE-KMS.
import type {VNode} from "preact";
import {get, post} from "../api";
import {command, link} from "../format";
import {type Place, useLoaded} from "../hooks";
import {tenantNames} from "../operator_lists";
import {Action} from "../parts/action";
import {Badge, Card, Page, Show, Table, Text} from "../parts/widgets";

interface Key {name: string, account: string, arn: string, enabled: boolean, version: number, rotated_ms: number, vault_key: string}
interface Report {keys: Key[], next: string, vault: string, encrypt_new_buckets: string, cache_time_ms: number}

const defaultAccount = "000000000000";
const effects: Record<string, string> = {
  Rotate: "New objects get a new version of the key. Existing objects stay readable.",
  Disable: "Nobody can read or write the objects of this key until you enable it again.",
  Enable: "The objects of this key become readable again.",
};

const commandFor = (action: string, name: string, tenant: string): string =>
  command("kms", action, "FILE", name, ...tenant && tenant !== defaultAccount ? ["--tenant", tenant] : []);

function Changes({of}: {of: Key}): VNode {
  return <div class="row">{["Rotate", of.enabled ? "Disable" : "Enable"].map(label =>
    <Action key={label} form={label === "Rotate" ? "kms_key.rotate" : "kms_key.switch"} label={label} danger={label === "Disable"}
      title={`${label} the key ${of.name}${of.account === defaultAccount ? "" : ` of the account ${of.account}`}`} command={() => commandFor(label.toLowerCase(), of.name, of.account)}
      run={() => post("/v1/kms", {action: label.toUpperCase(), key_name: of.name, tenant: of.account})}><p>{effects[label]}</p></Action>)}</div>;
}

function Store({of}: {of: Report}): VNode {
  return <Card>
    <p>{of.vault
      ? <>The keys are in Vault at <code>{of.vault}</code>. A node keeps an unwrapped bucket key for {of.cache_time_ms / 1000} s.</>
      : <>The built-in key store derives the keys from the file <code>sealing-keys</code>.</>}</p>
    <p>{of.encrypt_new_buckets === "off" ? "New buckets have no default encryption." : `New buckets are encrypted with ${of.encrypt_new_buckets}.`}</p>
  </Card>;
}

export function EncryptionKeys({after = ""}: Place): VNode {
  return <Page title="Encryption keys" actions={
    <Action form="kms_key.create" label="Create key" title="Create an encryption key" primary conflict="refused by the node"
      fields={{name: {label: "Name"}, tenant: {label: "Tenant", optional: true, hint: "the default account", suggestions: tenantNames}}}
      command={({name, tenant}) => commandFor("create", name, tenant)}
      run={({name, tenant}) => post("/v1/kms", {action: "CREATE", key_name: name, tenant}).then(() => `The key ${name} is created.`)}/>}>
    <Show of={useLoaded(() => get<Report>(`/kms-keys/-/${encodeURIComponent(after)}`), 10_000)}>{report => <>
      <Store of={report}/>
      <Card>
        <Table rows={report.keys} id={one => one.arn} empty="This page has no keys." columns={{
          "Name": one => one.name,
          "ARN": one => <code><Text of={one.arn}/></code>,
          "State": one => <Badge tone={one.enabled ? "ok" : "warn"}>{one.enabled ? "enabled" : "disabled"}</Badge>,
          "Version": one => one.version,
          "Rotated": one => one.rotated_ms ? new Date(one.rotated_ms).toISOString().slice(0, 10) : "–",
          "": one => <Changes of={one}/>,
        }}/>
        {report.next && <a href={link("kms", {after: report.next})}>Next page</a>}
      </Card>
    </>}</Show>
  </Page>;
}
