// One user, group, role or policy.
import type {VNode} from "preact";
import {all, iam, text} from "../aws";
import {link, when} from "../format";
import {useLoaded, type Loaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Lines, Show, Table, Text} from "../parts/widgets";
import type {Fields} from "../signing";

/** Loads all pages of a listing. */
function useMembers(action: string, values: Fields): Loaded<Element[]> {
  return useLoaded(async () => {
    const members: Element[] = [];
    let Marker = "";
    do {
      const page = await iam(action, {...values, ...Marker && {Marker}});
      members.push(...all(page, "member"));
      Marker = text(page, "Marker");
    } while (Marker);
    return members;
  });
}

export function Keys({who}: {who: Fields}): VNode {
  const create = async (): Promise<string> => {
    const made = await iam("CreateAccessKey", who);
    return `AWS_ACCESS_KEY_ID=${text(made, "AccessKeyId")}\nAWS_SECRET_ACCESS_KEY=${text(made, "SecretAccessKey")}`;
  };
  return <Card title="Access keys" actions={<Action label="Create key" run={create}><p>The secret is shown only once.</p></Action>}>
    <Show of={useMembers("ListAccessKeys", who)}>{keys =>
      <Table rows={keys.map(one => ({id: text(one, "AccessKeyId"), isActive: text(one, "Status") === "Active", made: text(one, "CreateDate")}))} id={one => one.id} columns={{
        "Key": one => <code>{one.id}</code>,
        "Status": one => <Badge tone={one.isActive ? "ok" : "quiet"}>{one.isActive ? "active" : "inactive"}</Badge>,
        "Created": one => when(one.made),
        "": ({id, isActive}) => <div class="row">
          <Action label={isActive ? "Deactivate" : "Activate"} title={id} run={() => iam("UpdateAccessKey", {...who, AccessKeyId: id, Status: isActive ? "Inactive" : "Active"})}/>
          <Action label="Delete" danger title={`Delete the key ${id}?`} run={() => iam("DeleteAccessKey", {...who, AccessKeyId: id})}/>
        </div>,
      }}/>}</Show>
  </Card>;
}

function PolicyText({title, load}: {title: string, load: () => Promise<Document | null>}): VNode {
  return <Card title={<Text of={title}/>}>
    <Show of={useLoaded(load)}>{xml => <Lines of={decodeURIComponent(text(xml, "Document, PolicyDocument, AssumeRolePolicyDocument"))}/>}</Show>
  </Card>;
}

function Policies({kind, who}: {kind: string, who: Fields}): VNode {
  const fields = {PolicyArn: {label: "ARN of the policy", value: "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"}};
  return <>
    <Card title="Attached policies" actions={<Action label="Attach" fields={fields} run={values => iam(`Attach${kind}Policy`, {...who, ...values})}/>}>
      <Show of={useMembers(`ListAttached${kind}Policies`, who)}>{members => <Table rows={members.map(one => text(one, "PolicyArn"))} id={String} columns={{
        "Policy": name => <a href={link("users", {show: "Policies", name})}><Text of={name}/></a>,
        "": PolicyArn => <Action label="Detach" danger title={`Detach ${PolicyArn}?`} run={() => iam(`Detach${kind}Policy`, {...who, PolicyArn})}/>,
      }}/>}</Show>
    </Card>
    <Show of={useMembers(`List${kind}Policies`, who)}>{members => members.map(({textContent: name}) =>
      <PolicyText key={name} title={`Inline policy ${name}`} load={() => iam(`Get${kind}Policy`, {...who, PolicyName: name})}/>)}</Show>
  </>;
}

/** Shows the groups of a user, or the users of a group. */
function Membership({other, who}: {other: "User" | "Group", who: Fields}): VNode {
  const field = `${other}Name`;
  return <Card title={`${other}s`} actions={<Action label="Add" fields={{[field]: {label: other}}} run={values => iam("AddUserToGroup", {...who, ...values})}/>}>
    <Show of={useMembers(other === "User" ? "GetGroup" : "ListGroupsForUser", who)}>{members => <Table rows={members.map(one => text(one, field))} id={String} columns={{
      "Name": name => <a href={link("users", {show: `${other}s`, name})}><Text of={name}/></a>,
      "": name => <Action label="Remove" danger title={`Remove ${name} from this list?`} run={() => iam("RemoveUserFromGroup", {...who, [field]: name})}/>,
    }}/>}</Show>
  </Card>;
}

async function currentVersion(PolicyArn: string): Promise<Document | null> {
  return iam("GetPolicyVersion", {PolicyArn, VersionId: text(await iam("GetPolicy", {PolicyArn}), "DefaultVersionId")});
}

export function Identity({kind, name}: {kind: string, name: string}): VNode {
  const who = {[`${kind}Name`]: name};
  if (kind === "Policy") return <PolicyText title="Document" load={() => currentVersion(name)}/>;
  return <>
    {kind === "User" && <Keys who={who}/>}
    {kind === "Role" ? <PolicyText title="Who may assume it" load={() => iam("GetRole", who)}/> : <Membership other={kind === "User" ? "Group" : "User"} who={who}/>}
    <Policies kind={kind} who={who}/>
  </>;
}
