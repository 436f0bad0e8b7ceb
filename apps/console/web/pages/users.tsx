import type {VNode} from "preact";
import {account, may} from "../account";
import {all, iam, text} from "../aws";
import {link, when} from "../format";
import {useLoaded, type Place} from "../hooks";
import {createUser, deleteIdentity} from "../identities";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Card, Page, Show, Table, Tabs, Text} from "../parts/widgets";
import {bucketField} from "../places";
import {policyText} from "../policies";
import type {Fields} from "../signing";
import {grantFields} from "./bucket_access";
import {EditPolicy, Identity, Keys, managedPolicy} from "./identity";

/** IAM names its actions and parameters after `kind`. `parts` are deleted with it. */
interface Kind {plural: string, kind: string, form: "user" | "group" | "role" | "managed_policy", parts: string, more?: Record<string, Field>}

const kinds = ([
  {plural: "Users", kind: "User", form: "user", parts: "keys, memberships and inline policies", more: {
    bucket: {...bucketField("Bucket that the user may use"), optional: true, hint: "none", when: () => may("iam:PutUserPolicy")},
    level: {...grantFields().level, when: values => values.bucket},
    folder: {...grantFields().folder, when: values => values.bucket && values.level !== "all"},
    key: {label: "Create an access key", help: "Its secret is shown only once.", check: true, value: "yes", when: () => may("iam:CreateAccessKey")},
  }},
  {plural: "Groups", kind: "Group", form: "group", parts: "memberships and inline policies"},
  {plural: "Roles", kind: "Role", form: "role", parts: "inline policies", more: {AssumeRolePolicyDocument: {
    label: "Who may assume it", lines: 12, value: policyText([{Effect: "Allow", Action: "sts:AssumeRole", Principal: {AWS: `arn:aws:iam::${account.account}:root`}}])}}},
  {plural: "Policies", kind: "Policy", form: "managed_policy", parts: "versions", more: {PolicyDocument: {
    label: "Document", lines: 12, value: policyText([{Effect: "Allow", Action: "s3:GetObject", Resource: "arn:aws:s3:::BUCKET/*"}])}}},
] as Kind[]).filter(one => may(`iam:List${one.plural}`));
const shown = [...kinds.map(one => one.plural), ...account.has_keys ? ["My keys"] : []];

/** The label in the menu is empty if the page has nothing for this user. */
export const accessLabel = kinds.length > 0 ? "Access" : shown[0] ?? "";

function Directory({of: {plural, kind, form, parts, more}, after}: {of: Kind, after?: string}): VNode {
  const page = useLoaded(() => iam(`List${plural}`, {...after && {Marker: after}})), noun = kind.toLowerCase();
  const create = async (values: Fields): Promise<unknown> =>
    await (kind === "User" ? createUser(values) : iam(`Create${kind}`, values).then(() => undefined)) ?? `The ${noun} ${values[`${kind}Name`]} is created.`;
  return <Card title={plural} actions={may(`iam:Create${kind}`) && <Action form={`${form}.create`} label={`Create ${noun}`} title={`Create a ${noun}`} primary
    fields={{[`${kind}Name`]: {label: "Name"}, ...more}} conflict="refused by the node" run={create}/>}>
    <Show of={page}>{xml => <>
      <Table rows={all(xml, `${plural} > member`).map(one => ({name: text(one, `${kind}Name`), arn: text(one, "Arn"), made: text(one, "CreateDate")}))}
        id={one => one.arn} columns={{
          "Name": ({name, arn}) => <a href={link("users", {show: plural, name: kind === "Policy" ? arn : name})}><Text of={name}/></a>,
          "ARN": one => <code><Text of={one.arn}/></code>,
          "Created": one => when(one.made),
          "": ({name, arn}) => <div class="row">
            {kind === "Policy" && <EditPolicy {...managedPolicy(arn)}/>}
            {may(`iam:Delete${kind}`) && !arn.startsWith("arn:aws:iam::aws:") && !(kind === "User" && name === "root") &&
              <Action form={`${form}.delete`} label="Delete" danger title={`Delete the ${noun} ${name}`}
                run={() => deleteIdentity(kind, kind === "Policy" ? {PolicyArn: arn} : {[`${kind}Name`]: name})}>
                <p>This also deletes its {parts}, and cannot be undone.</p>
              </Action>}
          </div>,
        }}/>
      {text(xml, "Marker") && <a href={link("users", {show: plural, after: text(xml, "Marker")})}>Next page</a>}
    </>}</Show>
  </Card>;
}

export function Users({show = shown[0], name, after}: Place): VNode {
  const chosen = kinds.find(one => one.plural === show), tabs = Object.fromEntries(shown.map(one => [one, link("users", {show: one})]));
  return <Page title={<Text of={name ?? accessLabel}/>} actions={shown.length > 1 && <Tabs of={tabs} chosen={show}/>}>
    {!chosen ? <Keys who={{}}/> : name ? <Identity kind={chosen.kind} name={name}/> : <Directory of={chosen} after={after}/>}
  </Page>;
}
