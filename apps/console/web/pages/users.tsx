import type {VNode} from "preact";
import {all, iam, ownAccount, text} from "../aws";
import {link, when} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Action, type Field} from "../parts/action";
import {Card, Page, Show, Table, Tabs, Text} from "../parts/widgets";
import {Identity, Keys} from "./identity";

const documentOf = (statement: object): string => JSON.stringify({Version: "2012-10-17", Statement: [{Effect: "Allow", ...statement}]}, null, 2);

/** IAM names its actions and parameters after `kind`. */
const kinds: {plural: string, kind: string, more?: Record<string, Field>}[] = [
  {plural: "Users", kind: "User"},
  {plural: "Groups", kind: "Group"},
  {plural: "Roles", kind: "Role", more: {AssumeRolePolicyDocument: {
    label: "Who may assume it", lines: 12, value: documentOf({Action: "sts:AssumeRole", Principal: {AWS: "arn:aws:iam::ACCOUNT:root"}})}}},
  {plural: "Policies", kind: "Policy", more: {PolicyDocument: {
    label: "Document", lines: 12, value: documentOf({Action: "s3:GetObject", Resource: "arn:aws:s3:::BUCKET/*"})}}},
];

function Directory({of: {plural, kind, more}, after}: {of: typeof kinds[number], after?: string}): VNode {
  const page = useLoaded(() => iam(`List${plural}`, {...after && {Marker: after}}));
  // A new role must trust the caller's own account, which is not known to the session.
  const account = useLoaded(async () => kind === "Role" ? await ownAccount() : "").data;
  const fields = Object.fromEntries(Object.entries(more ?? {}).map(([name, one]) => [name, {...one, value: one.value?.replace("ACCOUNT", account ?? "")}]));
  return <Card title={plural} actions={account !== undefined &&
    <Action label={`Create ${kind.toLowerCase()}`} fields={{[`${kind}Name`]: {label: "Name"}, ...fields}} run={values => iam(`Create${kind}`, values)}/>}>
    <Show of={page}>{xml => <>
      <Table rows={all(xml, `${plural} > member`).map(one => ({name: text(one, `${kind}Name`), arn: text(one, "Arn"), made: text(one, "CreateDate")}))}
        id={one => one.arn} columns={{
          "Name": ({name, arn}) => <a href={link("users", {show: plural, name: kind === "Policy" ? arn : name})}><Text of={name}/></a>,
          "ARN": one => <code><Text of={one.arn}/></code>,
          "Created": one => when(one.made),
          "": ({name, arn}) => <Action label="Delete" danger title={`Delete ${name}?`}
            run={() => iam(`Delete${kind}`, kind === "Policy" ? {PolicyArn: arn} : {[`${kind}Name`]: name})}/>,
        }}/>
      {text(xml, "Marker") && <a href={link("users", {show: plural, after: text(xml, "Marker")})}>Next page</a>}
    </>}</Show>
  </Card>;
}

export function Users({show = "Users", name, after}: Place): VNode {
  const chosen = kinds.find(one => one.plural === show);
  const tabs = Object.fromEntries([...kinds.map(one => one.plural), "My keys"].map(one => [one, link("users", {show: one})]));
  return <Page title={<Text of={name ?? "Access"}/>} actions={<Tabs of={tabs} chosen={show}/>}>
    {!chosen ? <Keys who={{}}/> : name ? <Identity kind={chosen.kind} name={name}/> : <Directory of={chosen} after={after}/>}
  </Page>;
}
