import type {VNode} from "preact";
import {useEffect} from "preact/hooks";
import {may, type BucketRights} from "../account";
import {all, call, configure, element, pathOf, presign, readObject, settingOf, text, unless} from "../aws";
import {bytes, reason, when} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Copy} from "../parts/copy";
import type {Field} from "../parts/field";
import {Kept} from "../parts/form";
import {announce} from "../parts/results";
import {Card, Lines, Notice, Show, Table, Text} from "../parts/widgets";
import {lockModes} from "../rules";
import {session} from "../session";
import type {Fields} from "../signing";
import {xmlOf} from "../xml";

interface Named {bucket: string, name: string}

const textBytesMax = 64 << 10, imageBytesMax = 16 << 20;
/** A blob has the console's origin, so it never gets a type that can run scripts. */
const imageTypes = ["image/png", "image/jpeg", "image/gif", "image/webp"];
const lifetimes: Record<string, number> = {"1 hour": 3600, "1 day": 86_400, "7 days": 604_800};

const versionIn = (headers: Fields): Fields => headers["x-amz-version-id"] ? {versionId: headers["x-amz-version-id"]} : {};

export const Download = ({bucket, name, query}: Named & {query?: Fields}): VNode => {
  // The new tab would show a refusal as bare XML.
  const run = async (): Promise<unknown> => {
    await readObject("GET", pathOf(bucket, name), {query, headers: {range: "bytes=0-0"}}).catch(unless(416));
    return open(await presign(bucket, name, 300, false, query), "_blank", "noopener");
  };
  return <button onClick={() => run().catch(failure => announce(reason(failure), true))}>Download</button>;
};

export const CopyLinks = ({bucket, names, label = "Copy link"}: {bucket: string, names: string[], label?: string}): VNode =>
  <Copy label={label} title={session.signer?.ends ? "Anyone with the link can download the object for a day, or until your session ends."
    : "Anyone with the link can download the object for a day."}
  text={async () => (await Promise.all(names.map(name => presign(bucket, name, lifetimes["1 day"], true)))).join("\n")}/>;

/** The actions apply to the version that the page shows. */
function Locks({bucket, name, headers, rights}: Named & {headers: Fields, rights: BucketRights}): VNode {
  const isOn = useLoaded(() => settingOf(pathOf(bucket), "object-lock")).data, isHeld = headers["x-amz-object-lock-legal-hold"] === "ON";
  const path = pathOf(bucket, name), query = versionIn(headers), holding = isHeld ? "Lift legal hold" : "Set legal hold";
  const read = async (): Promise<Fields> => {
    const now = (await readObject("HEAD", path, {query})).headers, end = now["x-amz-object-lock-retain-until-date"] ?? "";
    return {Mode: now["x-amz-object-lock-mode"] ?? "GOVERNANCE", until: end && when(end).replace(" ", "T"), end};
  };
  const retain = ({Mode, until, end}: Fields, before: Fields): Promise<void> =>
    configure(path, "retention", xmlOf("Retention", {Mode, RetainUntilDate: until === before.until ? end : new Date(until).toISOString()}), query);
  return <>
    {isOn && may("s3:PutObjectRetention", rights) && <Action form="retention.edit" label="Set retention" title={`Set the retention of ${name}`} read={read}
      fields={{Mode: {label: "Mode", choices: lockModes}, until: {label: "Until", time: true}}} run={(values, {before}) => retain(values, before)}>
      {({Mode}) => Mode === "COMPLIANCE" ? <Notice tone="warn">Nobody can delete this version or shorten this time, not even an operator.</Notice>
        : <p>Only a user with a special right can delete this version meanwhile.</p>}
    </Action>}
    {isOn && may("s3:PutObjectLegalHold", rights) && <Action form="legal_hold.switch" label={holding} title={`${holding} on ${name}`} danger={isHeld}
      run={() => configure(path, "legal-hold", xmlOf("LegalHold", {Status: isHeld ? "OFF" : "ON"}), query)}>
      <p>{isHeld ? "The version can then be deleted, also by a lifecycle rule, unless it has a retention." : "Nobody can delete this version until the hold is lifted."}</p>
    </Action>}
  </>;
}

function Preview({path, size, type}: {path: string, size: number, type: string}): VNode {
  const image = size <= imageBytesMax && imageTypes.find(one => one === type);
  const preview = useLoaded(async () => {
    const got = await readObject("GET", path, {headers: {range: `bytes=0-${(image ? imageBytesMax : textBytesMax) - 1}`}});
    return image ? URL.createObjectURL(new Blob([got.bytes], {type: image})) : new TextDecoder().decode(got.bytes);
  });
  useEffect(() => () => { if (image && preview.data) URL.revokeObjectURL(preview.data); }, [preview.data]);
  return <Card title={image || size <= textBytesMax ? "Preview" : `The first ${bytes(textBytesMax)}`}><Show of={preview}>{shown =>
    image ? <img src={shown} alt="The object"/> : shown.includes("\0") ? <p class="empty">This object is not text.</p> : <Lines of={shown}/>}</Show></Card>;
}

function Tags({bucket, name, mayChange}: Named & {mayChange: boolean}): VNode {
  const path = pathOf(bucket, name), value: Field = {label: "Value", optional: true};
  const read = async (): Promise<Fields[]> =>
    all((await call("GET", path, {query: {tagging: ""}})).xml, "Tag").map(one => ({key: text(one, "Key"), value: text(one, "Value")}));
  const find = async (key: string): Promise<Fields | undefined> => (await read()).find(one => one.key === key);
  const current = async (key: string): Promise<Fields> => await find(key) ?? Promise.reject(new Error("Somebody has removed this tag."));
  const replace = async (key: string, by: Fields[]): Promise<void> => {
    const tags = [...(await read()).filter(one => one.key !== key), ...by].map(one => `<Tag>${element("Key", one.key)}${element("Value", one.value)}</Tag>`);
    await configure(path, "tagging", `<Tagging><TagSet>${tags.join("")}</TagSet></Tagging>`);
  };
  return <Card title="Tags" actions={mayChange && <Action form="tag.add" label="Add tag" title={`Add a tag to ${name}`} fields={{key: {label: "Key"}, value}}
    conflict={async ({key}) => await find(key) && `The tag ${key} exists already.`} run={tag => replace(tag.key, [tag])}/>}>
    <Show of={useLoaded(read)}>{tags => <Table rows={tags} id={one => one.key} columns={{
      "Key": one => <Text of={one.key}/>,
      "Value": one => <Text of={one.value}/>,
      "": ({key}) => mayChange && <div class="row">
        <Action form="tag.edit" label="Edit" title={`Edit the tag ${key} of ${name}`} fields={{value}} read={() => current(key)} run={tag => replace(key, [tag])}/>
        <Action form="tag.remove" label="Remove" danger title={`Remove the tag ${key} from ${name}`} read={() => current(key)} run={() => replace(key, [])}/>
      </div>,
    }}/>}</Show>
  </Card>;
}

export function ObjectDetails({bucket, name, rights}: Named & {rights: BucketRights}): VNode {
  const path = pathOf(bucket, name);
  return <Show of={useLoaded(() => readObject("HEAD", path))}>{({headers}) => {
    const size = Number(headers["content-length"]), type = headers["content-type"] ?? "";
    const rows = [["Size", bytes(size)], ["Modified", when(headers["last-modified"])], ["Type", type], ["ETag", headers.etag],
      ...Object.entries(headers).filter(([header]) => /^x-amz-(meta|object-lock|replication|server-side|storage-class|version)/.test(header))];
    return <>
      <div class="columns">
        <Card title="Properties" actions={<>
          <Download bucket={bucket} name={name}/>
          <Action form="object.share" label="Share" title={`Share ${name}`} fields={{time: {label: "Valid for", choices: Object.keys(lifetimes)}}}
            run={async ({time}) => new Kept(`Anyone can use this link for up to ${time}.`, await presign(bucket, name, lifetimes[time], true))}>
            {session.signer?.ends && <p>The link ends with your session at {new Date(session.signer.ends).toLocaleTimeString()}, if that is earlier.</p>}
            <p>Anyone with the link can download this object, for as long as {session.signer?.byNode ? "you are an operator who may change" : "your access key may"}.</p>
          </Action>
          <Copy label="Copy key" text={() => name}/>
          <Locks bucket={bucket} name={name} headers={headers} rights={rights}/>
        </>}><Table rows={rows} columns={{Name: one => one[0], Value: one => <Text of={one[1]}/>}}/></Card>
        {may("s3:GetObjectTagging", rights) && <Tags bucket={bucket} name={name} mayChange={may("s3:PutObjectTagging", rights)}/>}
      </div>
      {size > 0 && <Preview key={headers.etag + type} path={path} size={size} type={type}/>}
    </>;
  }}</Show>;
}
