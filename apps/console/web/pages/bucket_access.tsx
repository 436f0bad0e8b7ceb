// Who may use a bucket: its policy, and whether it is public.
import type {VNode} from "preact";
import {account, may, type BucketRights, type BucketSummary} from "../account";
import {call, configure, iam, iamList, isRefused, pathOf, settingOf, text} from "../aws";
import {reason, visible} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {orUndo} from "../parts/form";
import {Badge, Card, Notice, Show, Table, Text} from "../parts/widgets";
import {folderField} from "../places";
import {allowsEverybody, bucketArn, grant, keysIn, levels, listOf, principalsOf, type Policy, type Statement} from "../policies";
import type {Fields} from "../signing";
import {treeOf, xmlOf} from "../xml";

/** Without a bucket, the form has a field for it. */
export const grantFields = (bucket?: string): Record<string, Field> => ({
  level: {label: "May", choices: levels},
  folder: {...folderField("Only in this folder", bucket), when: values => values.level !== "all"},
});

export const grantText = ({bucket, level, folder}: Fields): string => `${levels[level].replace(/^./, one => one.toLowerCase())} in ${bucket}${folder && `/${folder}`}`;

export const Public = ({of}: {of?: BucketSummary}): VNode =>
  <>{of?.public ? <Badge tone="warn">public</Badge> : of?.allows_public_acls && <Badge tone="warn">objects may be public</Badge>}</>;

async function policyOf(bucket: string): Promise<Policy> {
  const stored = await settingOf(pathOf(bucket), "policy");
  return stored ? JSON.parse(stored.text) : {Statement: []};
}

async function changePolicy(bucket: string, change: (all: Statement[]) => Statement[]): Promise<void> {
  const policy = await policyOf(bucket), Statement = change(listOf(policy.Statement));
  await configure(pathOf(bucket), "policy", Statement.length > 0 ? JSON.stringify({Version: "2012-10-17", ...policy, Statement}) : "");
}

/** Returns a function that puts the former block back. */
async function changeBlock(bucket: string, flags: Fields): Promise<() => Promise<unknown>> {
  const stored = await settingOf(pathOf(bucket), "publicAccessBlock"), store = (body: string): Promise<void> => configure(pathOf(bucket), "publicAccessBlock", body);
  if (!stored && !Object.values(flags).includes("true")) return async () => {};
  await store(xmlOf("PublicAccessBlockConfiguration", {...stored?.xml && treeOf(stored.xml.documentElement), ...flags}));
  return () => store(stored?.text ?? "");
}

/** Only the node knows whether a condition, such as one on the source address, narrows "everybody" to certain callers. */
async function isPublicPolicy(bucket: string, policy: Policy): Promise<boolean> {
  const open = listOf(policy.Statement).filter(allowsEverybody);
  return open.some(one => !one.Condition) || (open.length > 0 && text((await call("GET", pathOf(bucket), {query: {policyStatus: ""}})).xml, "IsPublic") === "true");
}

async function makePublic(bucket: string, {folder, lists}: Fields): Promise<void> {
  if (await isPublicPolicy(bucket, await policyOf(bucket)))
    throw new Error("The policy already allows something to everybody, and lifting the block would put that into force too. Remove it first.");
  const everybody = {Effect: "Allow", Principal: "*"};
  const added: Statement[] = [{...everybody, Action: "s3:GetObject", Resource: `${bucketArn(bucket)}/${keysIn(folder)}`}];
  if (lists) added.push({...everybody, Action: "s3:ListBucket", Resource: bucketArn(bucket), ...folder && {Condition: {StringLike: {"s3:prefix": keysIn(folder)}}}});
  const restoreBlock = await changeBlock(bucket, {BlockPublicPolicy: "false", RestrictPublicBuckets: "false"});
  const undo = async (failure: unknown): Promise<void> => {
    await restoreBlock();
    // A request without a reply may have stored the policy.
    if (!isRefused(failure)) throw failure;
  };
  await orUndo(() => changePolicy(bucket, all => [...all, ...added]), undo, "The bucket may be public now, or have lost its block on public policies.");
}

async function makePrivate(bucket: string): Promise<void> {
  await changePolicy(bucket, all => all.filter(one => !allowsEverybody(one)));
  await changeBlock(bucket, {IgnorePublicAcls: "true", BlockPublicPolicy: "true", RestrictPublicBuckets: "true"}).catch(failure => {
    throw new Error(`The policy allows nothing to everybody now, but public ACLs are not blocked. ${reason(failure)}`, {cause: failure});
  });
}

async function grantTo(bucket: string, {user, level, folder}: Fields): Promise<string> {
  // A user's ARN contains its path, which only IAM knows.
  const AWS = user.startsWith("arn:") ? user
    : await iam("GetUser", {UserName: user}).then(xml => text(xml, "Arn"), () => `arn:aws:iam::${account.account}:user/${user}`);
  await changePolicy(bucket, all => [...all, ...grant(bucket, level, folder).map(one => ({Principal: {AWS}, ...one}))]);
  return `${user} now has this right: ${grantText({bucket, level, folder})}.`;
}

const whoIn = (one: Statement): string => one.NotPrincipal ? "Everybody, with exceptions"
  : principalsOf(one).map(name => name === "*" ? "Everybody" : name.replace(`arn:aws:iam::${account.account}:`, "")).join(", ");
const inWords = (names: Statement["Action"], others: Statement["Action"]): string =>
  (others ? "all but " : "") + listOf(names ?? others).map(one => one.replace(/^(arn:aws:s3:::|s3:)/, "")).join(", ");

const conditionsOf = ({Condition = {}}: Statement): string =>
  Object.entries(Condition).flatMap(([test, keys]) => Object.entries(keys).map(([key, values]) => `${key} ${test} ${values}`)).join(" and ");

export const Sentences = ({of}: {of: Statement[]}): VNode => <div>{of.map(one => <p class="sentence">
  {one.Effect === "Allow" ? "May" : <b>May not</b>} {visible(`${inWords(one.Action, one.NotAction)} on ${inWords(one.Resource, one.NotResource)}`)}
  {one.Condition && <span class="muted"> if {visible(conditionsOf(one))}</span>}
</p>)}</div>;

export function BucketAccess({bucket, rights}: {bucket: string, rights: BucketRights}): VNode {
  const policy = useLoaded(async () => {
    const stored = await policyOf(bucket);
    return {stored, isOpen: await isPublicPolicy(bucket, stored).catch(() => false)};
  });
  const statements = listOf(policy.data?.stored.Statement), mayChange = may("s3:PutBucketPolicy", rights) && policy.data;
  const isPublic = rights.bucket?.public ?? statements.some(allowsEverybody);
  // Storing the policy again, or lifting the block, could put such a statement into force.
  const isHeldBack = !isPublic && policy.data?.isOpen;
  const user = {label: "User", help: "Give a user of this account, or the ARN of a user or role.",
    suggestions: async () => (await iamList("ListUsers")).map(one => text(one, "UserName"))};
  const hasOpenAcls = !isPublic && rights.bucket?.allows_public_acls;
  const body = {label: "JSON, as S3 defines it. An empty text removes the policy.", lines: 14, optional: true};
  const opens: Field = {label: "I know that this lets everybody in, even without a key.", check: "required", when: values => !values.wasOpen && opensUp(values.body)};
  const read = async (): Promise<Fields> => {
    const stored = await policyOf(bucket), document = listOf(stored.Statement).length > 0 ? JSON.stringify(stored, null, 2) : "";
    return {body: document, wasOpen: isPublic && opensUp(document) ? "yes" : ""};
  };
  const about = async (who: string): Promise<Fields> => ({statements: JSON.stringify(listOf((await policyOf(bucket)).Statement).filter(one => whoIn(one) === who))});
  const badge = rights.bucket?.public === false && !hasOpenAcls ? <Badge tone="quiet">private</Badge> : <Public of={rights.bucket}/>;
  return <Card title={<>Access {badge}</>} actions={mayChange && <>
    {!isHeldBack && <Action form="policy.grant" label="Grant access" title={`Let a user into ${bucket}`} fields={{user, ...grantFields(bucket)}}
      run={values => grantTo(bucket, values)}/>}
    {(isPublic || isHeldBack || hasOpenAcls) && <Action form="policy.make_private" label="Make private" title={`Make ${bucket} private`} run={() => makePrivate(bucket)}>
      <p>This removes each statement that allows something to everybody, and blocks public access. Links without a signature then stop working.</p>
    </Action>}
    {!isPublic && !isHeldBack && <Action form="policy.make_public" label="Make public" danger title={`Make ${bucket} public`}
      run={values => makePublic(bucket, values).then(() => `Everybody can now download the objects in ${bucket}/${values.folder}.`)}
      fields={{folder: folderField("Only this folder", bucket), lists: {label: "Everybody may also list the objects", check: true}}}>
      {({folder}) => <>
        <Notice tone="warn">Anybody who can reach this cluster can then download the objects in <Text of={`${bucket}/${folder}`}/> without a key.
          This also lifts the bucket's block on public policies.</Notice>
        <p class="muted">Objects that are encrypted with a KMS key still need a signed request.</p>
      </>}
    </Action>}
    <Action form="policy.document" label="Edit document" title={`Edit the policy of ${bucket}`} fields={{body, opens}} read={read}
      run={values => configure(pathOf(bucket), "policy", values.body)}/>
  </>}>
    {hasOpenAcls && <Notice tone="warn">An object's own ACL can make it public, because the bucket does not ignore public ACLs. Make private ends that.</Notice>}
    {isHeldBack && <Notice tone="warn">The policy allows something to everybody, but requests without a key are still refused. Make private removes that.</Notice>}
    {isPublic && policy.data && !statements.some(allowsEverybody) && <Notice tone="warn">The bucket's ACL lets everybody in. Make private ends that.</Notice>}
    <Show of={policy}>{() => <Table rows={[...new Set(statements.map(whoIn))]} id={String}
      empty="The bucket has no policy. Users reach it through their own policies." columns={{
        "Who": who => <Text of={who}/>,
        "Rights": who => <Sentences of={statements.filter(one => whoIn(one) === who)}/>,
        "": who => mayChange && <Action form="policy.remove" label="Remove" danger title={`Remove the statements about ${who} from the policy of ${bucket}`}
          read={() => about(who)} run={() => changePolicy(bucket, all => all.filter(one => whoIn(one) !== who))}>
          {values => <Sentences of={JSON.parse(values.statements)}/>}
        </Action>,
      }}/>}</Show>
  </Card>;
}

function opensUp(document: string): boolean {
  try {
    return listOf((JSON.parse(document) as Policy).Statement).some(allowsEverybody);
  } catch {
    return false;
  }
}
