// One user, group, role or policy.
import type {VNode} from "preact";
import {account, may} from "../account";
import {iam, iamList, text} from "../aws";
import {link, visible, when} from "../format";
import {useLoaded, type Loaded} from "../hooks";
import {createKey, grantBucket, replacePolicy} from "../identities";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Card, Lines, Notice, Show, State, Table, Text} from "../parts/widgets";
import {bucketField} from "../places";
import {listOf, type Policy} from "../policies";
import {session} from "../session";
import type {Fields} from "../signing";
import {grantFields, grantText, Sentences} from "./bucket_access";

const useMembers = (action: string, values: Fields): Loaded<Element[]> => useLoaded(() => iamList(action, values));

/** Returns what the user of this console loses with the key. */
function lockOut(id: string, who: Fields): string {
  const ofOperators = "all operators lose the pages Buckets and Access, and commands such as dunlin env give a key that does not work. To replace it, run dunlin renew keys instead.";
  if (id === session.signer?.accessKey && session.signer.byNode) return `The nodes have this key in their file credentials. Without it, ${ofOperators}`;
  const isRoot = !account.tenant && (who.UserName ? who.UserName === "root" : account.arn.endsWith(":root"));
  return [id === session.signer?.accessKey && "You have signed in with this key, so your session ends.",
    isRoot && !session.signer?.byNode && `If the nodes have this key in their file credentials, ${ofOperators}`].filter(Boolean).join(" ");
}

function KeyActions({id, isActive, who}: {id: string, isActive: boolean, who: Fields}): VNode {
  const danger = lockOut(id, who), label = isActive ? "Deactivate" : "Activate";
  const fields: Record<string, Field> = danger && isActive ? {knows: {label: "I know that I may not be able to undo this here.", check: "required"}} : {};
  const loss = isActive && <><p>Programs and links that use this key stop working.</p>{danger && <Notice tone="warn">{danger}</Notice>}</>;
  return <div class="row">
    {may("iam:UpdateAccessKey") && <Action form="key.switch" label={label} danger={isActive} title={`${label} the key ${id}`} fields={fields}
      run={() => iam("UpdateAccessKey", {...who, AccessKeyId: id, Status: isActive ? "Inactive" : "Active"})}>{loss}</Action>}
    {may("iam:DeleteAccessKey") && <Action form="key.delete" label="Delete" danger title={`Delete the key ${id}`} fields={fields}
      run={() => iam("DeleteAccessKey", {...who, AccessKeyId: id})}><p>The key cannot be brought back.</p>{loss}</Action>}
  </div>;
}

export function Keys({who}: {who: Fields}): VNode {
  return <Card title="Access keys" actions={may("iam:CreateAccessKey") &&
    <Action form="key.create" label="Create key" title={`Create a key for ${who.UserName ?? "yourself"}`} run={() => createKey(who)}><p>The secret is shown only once.</p></Action>}>
    <Show of={useMembers("ListAccessKeys", who)}>{keys =>
      <Table rows={keys.map(one => ({id: text(one, "AccessKeyId"), isActive: text(one, "Status") === "Active", made: text(one, "CreateDate"),
        ends: text(one, "Expiration"), policy: decodeURIComponent(text(one, "PolicyDocument"))}))} id={one => one.id} columns={{
        "Key": one => <code>{visible(one.id)}</code>,
        "Status": one => <State of={Date.parse(one.ends) < Date.now() ? "expired" : one.isActive ? "active" : "inactive"}/>,
        "Limits": ({ends, policy}) => <>
          {ends ? `until ${when(ends)} ` : !policy && "–"}
          {policy && <details><summary>Own policy</summary><Lines of={policy}/></details>}
        </>,
        "Created": one => when(one.made),
        "": one => <KeyActions {...one} who={who}/>,
      }}/>}</Show>
  </Card>;
}

interface PolicyProps {
  form: `${"inline" | "managed" | "trust"}_policy.edit`,
  /** Stands in the title of the dialog. */
  subject: string,
  load: () => Promise<Document | null>, store: false | ((document: string) => Promise<unknown>),
}

const documentOf = async (load: PolicyProps["load"]): Promise<string> =>
  JSON.stringify(JSON.parse(decodeURIComponent(text(await load(), "Document, PolicyDocument, AssumeRolePolicyDocument"))), null, 2);

export const EditPolicy = ({form, subject, load, store}: PolicyProps): VNode | false => store &&
  <Action form={form} label="Edit" title={`Edit ${subject}`} fields={{body: {label: "JSON, as IAM defines it", lines: 18}}}
    read={async () => ({body: await documentOf(load)})} run={({body}) => store(body)}/>;

const PolicyText = ({title, inWords, remove, ...props}: PolicyProps & {title: string, inWords?: boolean, remove?: VNode | false}): VNode =>
  <Card title={<Text of={title}/>} actions={<><EditPolicy {...props}/>{remove}</>}>
    <Show of={useLoaded(() => documentOf(props.load))}>{shown => !inWords ? <Lines of={shown}/> : <>
      <Sentences of={listOf((JSON.parse(shown) as Policy).Statement)}/>
      <details><summary>Document</summary><Lines of={shown}/></details>
    </>}</Show>
  </Card>;

const attached: Field = !may("iam:ListPolicies") ? {label: "ARN of the policy"} : {
  label: "Policy", value: "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess",
  choices: async () => Object.fromEntries((await iamList("ListPolicies", {Scope: "All"})).map(one => [text(one, "Arn"), text(one, "PolicyName")])),
};

function InlinePolicy({kind, who, name, PolicyName}: {kind: string, who: Fields, name: string, PolicyName: string}): VNode {
  const load = (): Promise<Document | null> => iam(`Get${kind}Policy`, {...who, PolicyName}), subject = `the policy ${PolicyName} of ${name}`;
  return <PolicyText form="inline_policy.edit" inWords title={`Inline policy ${PolicyName}`} subject={subject} load={load}
    store={may(`iam:Put${kind}Policy`) && (PolicyDocument => iam(`Put${kind}Policy`, {...who, PolicyName, PolicyDocument}))}
    remove={may(`iam:Delete${kind}Policy`) && <Action form="inline_policy.remove" label="Remove" danger title={`Remove ${subject}`}
      read={async () => ({body: await documentOf(load)})} run={() => iam(`Delete${kind}Policy`, {...who, PolicyName})}>
      {({body}) => <Sentences of={listOf((JSON.parse(body) as Policy).Statement)}/>}
    </Action>}/>;
}

function Policies({kind, who, name}: {kind: string, who: Fields, name: string}): VNode {
  return <>
    <Card title="Policies" actions={<>
      {may(`iam:Put${kind}Policy`) && <Action form="grant.add" label="Grant a bucket" title={`Let ${name} into a bucket`} fields={{bucket: bucketField("Bucket"), ...grantFields()}}
        run={values => grantBucket(kind, who, values).then(() => `${name} now has this right: ${grantText(values)}.`)}/>}
      {may(`iam:Attach${kind}Policy`) && <Action form="managed_policy.attach" label="Attach" title={`Attach a policy to ${name}`} fields={{PolicyArn: attached}}
        run={values => iam(`Attach${kind}Policy`, {...who, ...values})}/>}
    </>}>
      <Show of={useMembers(`ListAttached${kind}Policies`, who)}>{members => <Table rows={members.map(one => text(one, "PolicyArn"))} id={String}
        empty="No managed policy is attached." columns={{
        "Policy": arn => <a href={link("users", {show: "Policies", name: arn})}><Text of={arn}/></a>,
        "": PolicyArn => may(`iam:Detach${kind}Policy`) && <Action form="managed_policy.detach" label="Detach" danger title={`Detach ${PolicyArn} from ${name}`}
          run={() => iam(`Detach${kind}Policy`, {...who, PolicyArn})}><p>What the policy allows and denies then no longer applies.</p></Action>,
      }}/>}</Show>
    </Card>
    <Show of={useMembers(`List${kind}Policies`, who)}>{members => members.map(({textContent}) =>
      <InlinePolicy key={textContent} kind={kind} who={who} name={name} PolicyName={textContent}/>)}</Show>
  </>;
}

/** Shows the groups of a user, or the users of a group. */
function Membership({other, who, name}: {other: "User" | "Group", who: Fields, name: string}): VNode {
  const field = `${other}Name`, suggestions = async (): Promise<string[]> => (await iamList(`List${other}s`)).map(one => text(one, field));
  return <Card title={`${other}s`} actions={may("iam:AddUserToGroup") &&
    <Action form="member.add" label="Add" title={other === "User" ? `Add a user to ${name}` : `Add ${name} to a group`} fields={{[field]: {label: other, suggestions}}}
      run={values => iam("AddUserToGroup", {...who, ...values})}/>}>
    <Show of={useMembers(other === "User" ? "GetGroup" : "ListGroupsForUser", who)}>{members => <Table rows={members.map(one => text(one, field))} id={String} columns={{
      "Name": one => <a href={link("users", {show: `${other}s`, name: one})}><Text of={one}/></a>,
      "": one => may("iam:RemoveUserFromGroup") && <Action form="member.remove" label="Remove" danger
        title={other === "User" ? `Remove ${one} from the group ${name}` : `Remove ${name} from the group ${one}`}
        run={() => iam("RemoveUserFromGroup", {...who, [field]: one})}><p>The group's policies then no longer apply to the user.</p></Action>,
    }}/>}</Show>
  </Card>;
}

export const managedPolicy = (PolicyArn: string): PolicyProps => ({
  form: "managed_policy.edit", subject: `the policy ${PolicyArn.split("/").at(-1)}`,
  load: async () => iam("GetPolicyVersion", {PolicyArn, VersionId: text(await iam("GetPolicy", {PolicyArn}), "DefaultVersionId")}),
  store: may("iam:CreatePolicyVersion") && !PolicyArn.startsWith("arn:aws:iam::aws:") && (document => replacePolicy(PolicyArn, document)),
});

export function Identity({kind, name}: {kind: string, name: string}): VNode {
  const who = {[`${kind}Name`]: name};
  if (kind === "Policy") return <PolicyText title="Document" {...managedPolicy(name)}/>;
  return <>
    {kind === "User" && <Keys who={who}/>}
    {kind === "Role" ? <PolicyText form="trust_policy.edit" title="Who may assume it" subject={`who may assume ${name}`} load={() => iam("GetRole", who)}
      store={may("iam:UpdateAssumeRolePolicy") && (PolicyDocument => iam("UpdateAssumeRolePolicy", {...who, PolicyDocument}))}/>
      : <Membership other={kind === "User" ? "Group" : "User"} who={who} name={name}/>}
    <Policies kind={kind} who={who} name={name}/>
  </>;
}
