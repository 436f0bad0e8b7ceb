// One user, group, role or policy.
import type {VNode} from "preact";
import {may} from "../account";
import {iam, iamList, text} from "../aws";
import {link, visible, when} from "../format";
import {useLoaded, type Loaded} from "../hooks";
import {createKey, grantBucket, replacePolicy} from "../identities";
import {Action, Dialog, Form} from "../parts/action";
import {Card, Lines, Show, State, Table, Text} from "../parts/widgets";
import {listOf, type Policy} from "../policies";
import {bucketNames} from "../rules";
import type {Fields} from "../signing";
import {grantFields, Sentences} from "./bucket_access";

const useMembers = (action: string, values: Fields): Loaded<Element[]> => useLoaded(() => iamList(action, values));

export function Keys({who}: {who: Fields}): VNode {
  return <Card title="Access keys" actions={may("iam:CreateAccessKey") && <Action label="Create key" run={() => createKey(who)}><p>The secret is shown only once.</p></Action>}>
    <Show of={useMembers("ListAccessKeys", who)}>{keys =>
      <Table rows={keys.map(one => ({id: text(one, "AccessKeyId"), isActive: text(one, "Status") === "Active", made: text(one, "CreateDate"),
        ends: text(one, "Expiration"), policy: decodeURIComponent(text(one, "PolicyDocument"))}))} id={one => one.id} columns={{
        "Key": one => <code>{visible(one.id)}</code>,
        "Status": one => <State of={Date.parse(one.ends) < Date.now() ? "expired" : one.isActive ? "active" : "inactive"}/>,
        "Limits": ({ends, policy}) => <>
          {ends ? `until ${when(ends)} ` : !policy && "–"}
          {policy && <Dialog label="Own policy">{close => <><Lines of={policy}/><div><button onClick={close}>Close</button></div></>}</Dialog>}
        </>,
        "Created": one => when(one.made),
        "": ({id, isActive}) => <div class="row">
          {may("iam:UpdateAccessKey") && <Action label={isActive ? "Deactivate" : "Activate"} title={id}
            run={() => iam("UpdateAccessKey", {...who, AccessKeyId: id, Status: isActive ? "Inactive" : "Active"})}/>}
          {may("iam:DeleteAccessKey") && <Action label="Delete" danger title={`Delete the key ${id}?`} run={() => iam("DeleteAccessKey", {...who, AccessKeyId: id})}/>}
        </div>,
      }}/>}</Show>
  </Card>;
}

interface PolicyProps {title: string, load: () => Promise<Document | null>, store: false | ((document: string) => Promise<unknown>), remove?: VNode | false}

const usePolicy = (load: PolicyProps["load"]): Loaded<string> =>
  useLoaded(async () => JSON.stringify(JSON.parse(decodeURIComponent(text(await load(), "Document, PolicyDocument, AssumeRolePolicyDocument"))), null, 2));

const PolicyForm = ({load, store, close}: PolicyProps & {close: () => void}): VNode => <Show of={usePolicy(load)}>{value =>
  <Form label="Edit" cancel={close} fields={{body: {label: "JSON, as IAM defines it", lines: 18, value}}} run={async ({body}) => store && store(body)}/>}</Show>;

export const EditPolicy = (props: PolicyProps): VNode | false =>
  props.store && <Dialog label="Edit" title={props.title}>{close => <PolicyForm {...props} close={close}/>}</Dialog>;

const PolicyText = ({inWords, ...props}: PolicyProps & {inWords?: boolean}): VNode => <Card title={<Text of={props.title}/>} actions={<><EditPolicy {...props}/>{props.remove}</>}>
  <Show of={usePolicy(props.load)}>{shown => !inWords ? <Lines of={shown}/> : <>
    <Sentences of={listOf((JSON.parse(shown) as Policy).Statement)}/>
    <details><summary>Document</summary><Lines of={shown}/></details>
  </>}</Show>
</Card>;

/** Without the right to list policies, the user can still type an ARN. */
function Attach({kind, who, close}: {kind: string, who: Fields, close: () => void}): VNode {
  const known = useLoaded(() => iamList("ListPolicies", {Scope: "All"}).catch(() => []));
  return <Show of={known}>{all => <Form label="Attach" cancel={close} run={values => iam(`Attach${kind}Policy`, {...who, ...values})} fields={{
    PolicyArn: all.length === 0 ? {label: "ARN of the policy"}
      : {label: "Policy", value: "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess", choices: Object.fromEntries(all.map(one => [text(one, "Arn"), text(one, "PolicyName")]))},
  }}/>}</Show>;
}

function Policies({kind, who}: {kind: string, who: Fields}): VNode {
  const mayPut = may(`iam:Put${kind}Policy`);
  return <>
    <Card title="Policies" actions={<>
      {mayPut && <Action label="Grant a bucket" fields={{bucket: {label: "Bucket", suggestions: bucketNames}, ...grantFields}} run={values => grantBucket(kind, who, values)}/>}
      {may(`iam:Attach${kind}Policy`) && <Dialog label="Attach">{close => <Attach kind={kind} who={who} close={close}/>}</Dialog>}
    </>}>
      <Show of={useMembers(`ListAttached${kind}Policies`, who)}>{members => <Table rows={members.map(one => text(one, "PolicyArn"))} id={String}
        empty="No managed policy is attached." columns={{
        "Policy": name => <a href={link("users", {show: "Policies", name})}><Text of={name}/></a>,
        "": PolicyArn => may(`iam:Detach${kind}Policy`) &&
          <Action label="Detach" danger title={`Detach ${PolicyArn}?`} run={() => iam(`Detach${kind}Policy`, {...who, PolicyArn})}/>,
      }}/>}</Show>
    </Card>
    <Show of={useMembers(`List${kind}Policies`, who)}>{members => members.map(({textContent: PolicyName}) =>
      <PolicyText key={PolicyName} inWords title={`Inline policy ${PolicyName}`} load={() => iam(`Get${kind}Policy`, {...who, PolicyName})}
        store={mayPut && (PolicyDocument => iam(`Put${kind}Policy`, {...who, PolicyName, PolicyDocument}))}
        remove={may(`iam:Delete${kind}Policy`) &&
          <Action label="Remove" danger title={`Remove the policy ${PolicyName}?`} run={() => iam(`Delete${kind}Policy`, {...who, PolicyName})}/>}/>)}</Show>
  </>;
}

/** Shows the groups of a user, or the users of a group. */
function Membership({other, who}: {other: "User" | "Group", who: Fields}): VNode {
  const field = `${other}Name`, suggestions = async (): Promise<string[]> => (await iamList(`List${other}s`)).map(one => text(one, field));
  return <Card title={`${other}s`} actions={may("iam:AddUserToGroup") &&
    <Action label="Add" fields={{[field]: {label: other, suggestions}}} run={values => iam("AddUserToGroup", {...who, ...values})}/>}>
    <Show of={useMembers(other === "User" ? "GetGroup" : "ListGroupsForUser", who)}>{members => <Table rows={members.map(one => text(one, field))} id={String} columns={{
      "Name": name => <a href={link("users", {show: `${other}s`, name})}><Text of={name}/></a>,
      "": name => may("iam:RemoveUserFromGroup") &&
        <Action label="Remove" danger title={`Remove ${name} from this list?`} run={() => iam("RemoveUserFromGroup", {...who, [field]: name})}/>,
    }}/>}</Show>
  </Card>;
}

export const managedPolicy = (PolicyArn: string, title: string): PolicyProps => ({
  title,
  load: async () => iam("GetPolicyVersion", {PolicyArn, VersionId: text(await iam("GetPolicy", {PolicyArn}), "DefaultVersionId")}),
  store: may("iam:CreatePolicyVersion") && !PolicyArn.startsWith("arn:aws:iam::aws:") && (document => replacePolicy(PolicyArn, document)),
});

export function Identity({kind, name}: {kind: string, name: string}): VNode {
  const who = {[`${kind}Name`]: name};
  if (kind === "Policy") return <PolicyText {...managedPolicy(name, "Document")}/>;
  return <>
    {kind === "User" && <Keys who={who}/>}
    {kind === "Role" ? <PolicyText title="Who may assume it" load={() => iam("GetRole", who)}
      store={may("iam:UpdateAssumeRolePolicy") && (PolicyDocument => iam("UpdateAssumeRolePolicy", {...who, PolicyDocument}))}/>
      : <Membership other={kind === "User" ? "Group" : "User"} who={who}/>}
    <Policies kind={kind} who={who}/>
  </>;
}
