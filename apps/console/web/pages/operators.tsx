// The named operators, and their personal tokens.
import type {VNode} from "preact";
import {get, post} from "../api";
import {command, moment} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Kept} from "../parts/form";
import {Badge, Card, Notice, Page, Show, Table, Text} from "../parts/widgets";
import {session} from "../session";
import type {Fields} from "../signing";

interface Token {id: string, may_change: boolean, issued_ms: number, end_ms: number, issued_by: string, label: string}
interface Operator {name: string, may_change: boolean, source: string, revoked: boolean, added_ms: number, tokens: Token[]}
interface Report {operators: Operator[], token: string, is_unconfirmed: boolean}

const path = "/v1/operators";
const rightsOf = (mayChange: boolean): string => mayChange ? "change" : "read";
const lifetimes: Record<string, number> = {"30d": 30 * 86_400, "12h": 12 * 3600, "7d": 7 * 86_400, "90d": 90 * 86_400, "365d": 365 * 86_400};

/** The token of a person from an identity provider lasts at most 30 days. */
const tokenFields = (rights: string[], source = ""): Record<string, Field> => ({
  rights: {label: "Rights", choices: rights},
  expires: {label: "Expires after", choices: Object.keys(lifetimes).slice(0, source ? 3 : undefined)},
  label: {label: "Label", optional: true, hint: "What the token is for"},
});

async function issue(action: string, name: string, {rights, expires, label}: Fields): Promise<Kept> {
  const {token} = await post<Report>(path, {action, name, rights, label, lifetime_s: lifetimes[expires]});
  return new Kept(`The token of ${name} is shown only now.`, `export DUNLIN_TOKEN=${token}`);
}

const issueCommand = (verb: string, name: string, {rights, expires, label}: Fields): string =>
  command("operator", verb, "FILE", name, "--rights", rights, "--expires", expires, ...label ? ["--label", label] : []);

/** An action without a command is also offered to a session that only reads. */
const unlessOwn = <T,>(name: string, value: T): T | undefined => name === session.name ? undefined : value;

function Changes({of: {name, may_change, source, revoked}}: {of: Operator}): VNode {
  const other = rightsOf(!may_change), own = name === session.name && <Notice tone="warn">This is you. You cannot undo this yourself.</Notice>;
  return <div class="row">
    {!revoked && (!source || name === session.name) &&
      <Action form="token.create" label="Create token" title={`Create a token for ${name}`}
        fields={tokenFields(may_change && session.mayChange ? ["read", "change"] : ["read"], source)}
        command={unlessOwn(name, (values: Fields) => issueCommand("token", name, values))} run={values => issue("ISSUE_TOKEN", name, values)}/>}
    {!revoked && !source &&
      <Action form="operator.switch" label={may_change ? "Limit to reading" : "Allow changes"} danger
        title={may_change ? `Limit ${name} to reading` : `Allow ${name} to change the cluster`}
        command={() => command("operator", "set", "FILE", name, "--rights", other)} run={() => post(path, {action: "SET_RIGHTS", name, rights: other})}>
        {may_change ? own : <p>An operator who may change can also read and delete all data of the default account.</p>}
      </Action>}
    <Action form="operator.revoke" label={revoked ? "Remove" : "Revoke"} danger title={`${revoked ? "Remove" : "Revoke"} the operator ${name}`}
      command={() => command("operator", revoked ? "remove" : "revoke", "FILE", name)} run={() => post(path, {action: revoked ? "REMOVE" : "REVOKE", name})}>
      <p>{revoked ? "The name can then be used again." : "This ends all tokens, sessions and share links of the operator, for good."}</p>{own}
    </Action>
  </div>;
}

function Tokens({of}: {of: Operator[]}): VNode {
  const rows = of.flatMap(holder => holder.tokens.map(token => ({holder, token})));
  return <Table rows={rows} id={({token}) => token.id} empty="There are no personal tokens." columns={{
    "Token": ({token}) => <><code>{token.id}</code>{token.label && <><br/><small><Text of={token.label}/></small></>}</>,
    "Operator": ({holder}) => <Text of={holder.name}/>,
    "Rights": ({holder, token}) => rightsOf(holder.may_change && token.may_change),
    "Issued": ({token}) => <>{moment(token.issued_ms)}<br/><small>by <Text of={token.issued_by || "the admin token"}/></small></>,
    "Expires": ({token}) => !token.end_ms ? "never" : token.end_ms > Date.now() ? moment(token.end_ms) : <Badge tone="quiet">expired</Badge>,
    "": ({holder: {name}, token: {id}}) => <Action form="token.revoke" label="Revoke token" danger title={`End the token ${id} of ${name}, and its sessions`}
      command={unlessOwn(name, () => command("operator", "revoke", "FILE", name, "--token", id))} run={() => post(path, {action: "REVOKE_TOKEN", name, id})}/>,
  }}/>;
}

export function Operators(): VNode {
  return <Page title="Operators" actions={
    <Action form="operator.add" label="Add operator" title="Add an operator" primary conflict="refused by the node" fields={{name: {label: "Name"}, ...tokenFields(["read", "change"])}}
      command={values => issueCommand("add", values.name, values)} run={values => issue("ADD", values.name, values)}/>}>
    <Show of={useLoaded(() => get<Report>(path), 10_000)}>{({operators, is_unconfirmed}) => <>
      {is_unconfirmed && <Notice tone="warn">The root partition does not answer, so this list may be out of date.</Notice>}
      <Card><Table rows={operators} id={one => one.name} empty="There are no named operators, so everybody shares the admin token." columns={{
        "Name": one => <Text of={one.name}/>,
        "Rights": one => one.revoked ? <Badge tone="bad">revoked</Badge> : rightsOf(one.may_change),
        "Signs in with": one => <Text of={one.source || "personal tokens"}/>,
        "Added": one => moment(one.added_ms),
        "": one => <Changes of={one}/>,
      }}/></Card>
      <Card title="Personal tokens"><Tokens of={operators}/></Card>
    </>}</Show>
  </Page>;
}
