import type {VNode} from "preact";
import {account, may} from "../account";
import {all, iam, text} from "../aws";
import {link, when} from "../format";
import {useLoaded, type Place} from "../hooks";
import {createUser, deleteIdentity} from "../identities";
import {Action, type Field} from "../parts/action";
import {Card, Page, Show, Table, Tabs, Text} from "../parts/widgets";
import {policyText} from "../policies";
import {bucketNames} from "../rules";
import {grantFields} from "./bucket_access";
import {EditPolicy, Identity, Keys, managedPolicy} from "./identity";

/** IAM names its actions and parameters after `kind`. `parts` are deleted with it. */
interface Kind {plural: string, kind: string, parts: string, more?: Record<string, Field>}

const kinds = ([
  {plural: "Users", kind: "User", parts: "keys, memberships and inline policies", more: {
    bucket: {label: "Bucket that the user may use", optional: true, hint: "none", suggestions: bucketNames, when: () => may("iam:PutUserPolicy")},
    level: {...grantFields.level, when: values => values.bucket},
    folder: {...grantFields.folder, when: values => values.bucket && values.level !== "all"},
    key: {label: "Create an access key", help: "Its secret is shown only once.", check: true, value: "yes", when: () => may("iam:CreateAccessKey")},
  }},
  {plural: "Groups", kind: "Group", parts: "memberships and inline policies"},
  {plural: "Roles", kind: "Role", parts: "inline policies", more: {AssumeRolePolicyDocument: {
    label: "Who may assume it", lines: 12, value: policyText([{Effect: "Allow", Action: "sts:AssumeRole", Principal: {AWS: `arn:aws:iam::${account.account}:root`}}])}}},
  {plural: "Policies", kind: "Policy", parts: "versions", more: {PolicyDocument: {
    label: "Document", lines: 12, value: policyText([{Effect: "Allow", Action: "s3:GetObject", Resource: "arn:aws:s3:::BUCKET/*"}])}}},
] as Kind[]).filter(one => may(`iam:List${one.plural}`));
const shown = [...kinds.map(one => one.plural), ...account.has_keys ? ["My keys"] : []];

/** The label in the menu is empty if the page has nothing for this user. */
export const accessLabel = kinds.length > 0 ? "Access" : shown[0] ?? "";

function Directory({of: {plural, kind, parts, more}, after}: {of: Kind, after?: string}): VNode {
  const page = useLoaded(() => iam(`List${plural}`, {...after && {Marker: after}}));
  return <Card title={plural} actions={may(`iam:Create${kind}`) && <Action label={`Create ${kind.toLowerCase()}`} primary
    fields={{[`${kind}Name`]: {label: "Name"}, ...more}} run={values => kind === "User" ? createUser(values) : iam(`Create${kind}`, values)}/>}>
    <Show of={page}>{xml => <>
      <Table rows={all(xml, `${plural} > member`).map(one => ({name: text(one, `${kind}Name`), arn: text(one, "Arn"), made: text(one, "CreateDate")}))}
        id={one => one.arn} columns={{
          "Name": ({name, arn}) => <a href={link("users", {show: plural, name: kind === "Policy" ? arn : name})}><Text of={name}/></a>,
          "ARN": one => <code><Text of={one.arn}/></code>,
          "Created": one => when(one.made),
          "": ({name, arn}) => <div class="row">
            {kind === "Policy" && <EditPolicy {...managedPolicy(arn, name)}/>}
            {may(`iam:Delete${kind}`) && !arn.startsWith("arn:aws:iam::aws:") && !(kind === "User" && name === "root") &&
              <Action label="Delete" danger title={`Delete ${name}?`} run={() => deleteIdentity(kind, kind === "Policy" ? {PolicyArn: arn} : {[`${kind}Name`]: name})}>
                <p>This also deletes its {parts}.</p>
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
