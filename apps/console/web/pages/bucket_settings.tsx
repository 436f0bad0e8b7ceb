import type {VNode} from "preact";
import {post} from "../api";
import {call, configure, element, pathOf, Refusal, text} from "../aws";
import {bytes, command, count} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Card, Lines, Meter, Show} from "../parts/widgets";
import {session} from "../session";

const lifecycleExample = `<LifecycleConfiguration>
  <Rule>
    <Status>Enabled</Status>
    <Filter><Prefix></Prefix></Filter>
    <AbortIncompleteMultipartUpload>
      <DaysAfterInitiation>7</DaysAfterInitiation>
    </AbortIncompleteMultipartUpload>
  </Rule>
</LifecycleConfiguration>`;

function indented({nodeName, children, textContent}: Element, margin = ""): string {
  if (children.length === 0) return margin + element(nodeName, textContent);
  return [`${margin}<${nodeName}>`, ...[...children].map(one => indented(one, `${margin}  `)), `${margin}</${nodeName}>`].join("\n");
}

function Setting({bucket, name, title, format, example}: {bucket: string, name: string, title: string, format: string, example?: string}): VNode {
  const stored = useLoaded(() => call("GET", pathOf(bucket), {query: {[name]: ""}}).then(answer => answer.xml ? indented(answer.xml.documentElement) : answer.text, failure => {
    if (failure instanceof Refusal && failure.status === 404 && failure.code !== "NoSuchBucket") return "";
    throw failure;
  }));
  const body = {label: `${format}, as S3 defines it. An empty text removes it.`, value: stored.data || example, lines: 14, optional: true};
  return <Card title={title} actions={stored.data !== undefined &&
    <Action label={`Set ${title.toLowerCase()}`} fields={{body}} run={values => configure(pathOf(bucket), name, values.body)}/>}>
    <Show of={stored}>{shown => shown ? <Lines of={shown}/> : <p class="muted">None is set.</p>}</Show>
  </Card>;
}

function Versioning({bucket}: {bucket: string}): VNode {
  const status = useLoaded(async () => text((await call("GET", pathOf(bucket), {query: {versioning: ""}})).xml, "Status"));
  const isOn = status.data === "Enabled", body = `<VersioningConfiguration>${element("Status", isOn ? "Suspended" : "Enabled")}</VersioningConfiguration>`;
  return <Card title="Versioning" actions={status.data !== undefined &&
    <Action label={isOn ? "Suspend versioning" : "Enable versioning"} run={() => configure(pathOf(bucket), "versioning", body)}/>}>
    <Show of={status}>{() => <p class="muted">{isOn ? "The bucket keeps every version." : "A write replaces the former contents."}</p>}</Show>
  </Card>;
}

function Quota({bucket}: {bucket: string}): VNode {
  interface Use {bytes: number, objects: number, bytes_max: number | null, objects_max: number | null, counting: boolean}
  const use = useLoaded(async () => (await post<{quota: Use | null}>("/quota", {bucket, action: "show"})).quota);
  const set = async (gib: string): Promise<void> => {
    if (!/^\d{1,6}$/.test(gib)) throw new Error("Give a whole number of GiB.");
    const wish = {bucket, action: "set", bytes_max: Number(gib) * 2 ** 30, objects_max: use.data?.objects_max ?? undefined};
    // Each call counts another part of a large bucket.
    while ((await post<{quota: Use}>("/quota", wish)).quota.counting);
  };
  return <Card title="Quota" actions={<>
    <Action label="Set quota" fields={{gib: {label: "GiB"}}} run={({gib}) => set(gib)} command={({gib}) => command("admin", "quota", "set", "FILE", bucket, "--bytes", `${gib}GiB`)}/>
    {use.data && <Action label="Remove quota" command={() => command("admin", "quota", "reset", "FILE", bucket)} run={() => post("/quota", {bucket, action: "reset"})}/>}
  </>}><Show of={use}>{quota => !quota ? <p class="muted">The bucket has no quota, so its size is not counted.</p> : <>
    <p>{count(quota.objects)} objects take {bytes(quota.bytes)}{quota.bytes_max !== null && ` of ${bytes(quota.bytes_max)}`}.</p>
    {quota.bytes_max !== null && <Meter value={quota.bytes / quota.bytes_max}/>}
  </>}</Show></Card>;
}

export function BucketSettings({bucket}: {bucket: string}): VNode {
  return <>
    <div class="columns"><Versioning bucket={bucket}/>{session.ticket && <Quota bucket={bucket}/>}</div>
    <Setting bucket={bucket} name="policy" title="Policy" format="JSON"/>
    <Setting bucket={bucket} name="lifecycle" title="Lifecycle" format="XML" example={lifecycleExample}/>
    <Setting bucket={bucket} name="cors" title="Cross-origin access" format="XML"/>
  </>;
}
