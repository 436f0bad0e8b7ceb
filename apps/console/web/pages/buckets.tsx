// The list of buckets, and the frame of one bucket's pages.
import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {bucketRights, may, reachableBuckets, type BucketSummary, type Size} from "../account";
import {post} from "../api";
import {call, element, pathOf} from "../aws";
import {bytes, count, link, plural, sum} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Action} from "../parts/action";
import {orUndo, type Progress} from "../parts/form";
import {Card, Page, Show, Table, Tabs, Text} from "../parts/widgets";
import {bucketExists, bucketField, folderOf, newBucketField} from "../places";
import {setVersioning} from "../rules";
import {session, site} from "../session";
import type {Fields} from "../signing";
import {Public} from "./bucket_access";
import {BucketSettings, maySeeSettings} from "./bucket_settings";
import {emptyFolder, mayWalk, Sizes, typedName} from "./bucket_walks";
import {CreateFileBucket, FileSystem, fileTabs} from "./file_system";
import {Folder, isInSnapshot} from "./folder";
import {ObjectDetails} from "./object";
import {Versions} from "./versions";

const placement = site.region === "us-east-1" ? "" : `<CreateBucketConfiguration>${element("LocationConstraint", site.region)}</CreateBucketConfiguration>`;
const allAccounts = "All accounts";

const about = (size: Size): string => size.exact ? "" : "~";
const sizeText = (size: Size): string => about(size) + bytes(size.bytes) + (size.bytes_max === undefined ? "" : ` of ${bytes(size.bytes_max)}`);

async function createBucket({bucket, versions, locks}: Fields): Promise<void> {
  await call("PUT", pathOf(bucket), {body: placement, headers: {...locks && {"x-amz-bucket-object-lock-enabled": "true"}}});
  if (versions && !locks) await orUndo(() => setVersioning(bucket, "Enabled"), () => call("DELETE", pathOf(bucket)), "The bucket is created, but without versioning.");
}

function DeleteBucket({bucket}: {bucket: string}): VNode {
  const run = async ({contents}: Fields, progress: Progress): Promise<string> => {
    const emptied = contents && await emptyFolder(bucket, "", progress);
    await call("DELETE", pathOf(bucket)).catch(failure => { throw emptied ? new Error(`${emptied} The bucket stays. ${failure.message}`) : failure; });
    return `${emptied} The bucket ${bucket} is deleted.`.trim();
  };
  return <Action form="bucket.delete" label="Delete" danger stoppable title={`Delete the bucket ${bucket}`} run={run} fields={{
    contents: {label: "First destroy all its objects, old versions and delete markers, for good", check: true}, name: {...typedName(bucket), when: values => values.contents},
  }}><p>Only an empty bucket can be deleted. Its settings are lost, and anybody can then take its name.</p></Action>;
}

function OwnBuckets({after}: {after?: string}): VNode {
  const [search, setSearch] = useState("");
  return <Card><Show of={useLoaded(() => reachableBuckets(after))}>{({buckets, next}) => {
    const sizes = buckets.flatMap(one => one.size ?? []), hasRegions = buckets.some(one => one.region !== site.region);
    return <>
      {buckets.length > 0 && <header>
        <input type="search" aria-label="Name contains" placeholder="Name contains…" onInput={event => setSearch(event.currentTarget.value.toLowerCase())}/>
        <small>{plural(buckets.length, "bucket")}{next || after ? " on this page" : ""}{sizes.length === buckets.length && `, ${bytes(sum(sizes.map(one => one.bytes)))}`}</small>
      </header>}
      <Table rows={buckets.filter(one => one.name.includes(search))} id={one => one.name}
        empty={search ? "No name contains that." : may("s3:CreateBucket") ? "You have no buckets yet." : "No bucket is shared with you yet. Ask an administrator for access."} columns={{
          "Name": one => <><a href={link("buckets", {bucket: one.name})}>{one.name}</a> <Public of={one}/></>,
          "Size": ({size}) => size ? sizeText(size) : "–",
          "Objects": ({size}) => size ? about(size) + count(size.objects) : "–",
          "Kind": one => one.kind ?? "–",
          "Class": one => one.class ?? "–",
          ...hasRegions && {"Region": (one: BucketSummary) => one.region},
          "Created": one => new Date(one.created_ms).toLocaleDateString("sv"),
          "": ({name: bucket, kind, may_delete, may_configure}) => <div class="row">
            {kind === "files" && fileTabs.length > 0 && <a class="button" href={link("buckets", {bucket, show: "Export"})}>Export</a>}
            {may_configure && <a class="button" href={link("buckets", {bucket, show: "Settings"})}>Settings</a>}
            {may_delete && <DeleteBucket bucket={bucket}/>}
          </div>,
        }}/>
      {next && <a href={link("buckets", {after: next})}>Next page</a>}
    </>;
  }}</Show></Card>;
}

/** An operator sees the sizes of all buckets, but not their contents. */
function EveryBucket({after = ""}: {after?: string}): VNode {
  interface Row extends Size {name: string, account: string, classes: {name: string, bytes: number}[], quota?: {limits?: {bytes?: number | null}}}
  return <Card><Show of={useLoaded(() => post<{buckets: Row[], next: string}>("/v1/sizes", {after}))}>{({buckets, next}) => <>
    <Table rows={buckets} empty="The cluster has no buckets." columns={{
      "Name": one => <a href={link("classes", {bucket: one.name})}>{one.name}</a>,
      "Account": one => <code>{one.account}</code>,
      "Size": one => sizeText({...one, bytes_max: one.quota?.limits?.bytes ?? undefined}),
      "Objects": one => about(one) + count(one.objects),
      "By class": one => one.classes.map(part => `${part.name} ${bytes(part.bytes)}`).join(", ") || "–",
    }}/>
    {next && <a href={link("buckets", {show: allAccounts, after: next})}>Next page</a>}
  </>}</Show></Card>;
}

function BucketList({show, after}: Place): VNode {
  const isOwn = session.signer && !(session.ticket && show === allAccounts);
  const fields = {
    bucket: newBucketField, versions: {label: "Keep every version of an object", check: true},
    locks: {label: "Allow object lock", check: true, help: "This also keeps every version, and cannot be turned off again."},
  };
  return <Page title="Buckets" actions={<>
    {session.signer && session.ticket &&
      <Tabs of={{"Default account": link("buckets"), [allAccounts]: link("buckets", {show: allAccounts})}} chosen={isOwn ? "Default account" : allAccounts}/>}
    {isOwn && <Action form="bucket.open" label="Open by name" title="Open a bucket by its name" fields={{bucket: bucketField("Name")}}
      run={async values => { location.hash = link("buckets", values); }}>
      <p class="muted">The list lacks the buckets that other accounts share with you.</p>
    </Action>}
    {!session.ticket && may("files:CreateFileBucket") && <CreateFileBucket/>}
    {/* In one region, S3 takes the repeated creation of an own bucket for a success. */}
    {isOwn && may("s3:CreateBucket") && <Action form="bucket.create" label="Create bucket" title="Create a bucket" primary fields={fields}
      conflict={async ({bucket}) => await bucketExists(bucket) && `The bucket ${bucket} exists already.`}
      run={values => createBucket(values).then(() => `The bucket ${values.bucket} is created.`)}/>}
  </>}>{isOwn ? <OwnBuckets after={after}/> : <EveryBucket after={after}/>}</Page>;
}

function Path({bucket, path, show}: {bucket: string, path: string, show: string}): VNode {
  const names = path.split("/"), last = names.pop() ?? "", place = {bucket, ...["Sizes", "Versions"].includes(show) && {show}};
  return <>
    <a href={link("buckets", place)}><Text of={bucket}/></a>{" / "}
    {names.map((name, at) => <><a href={link("buckets", {...place, prefix: `${names.slice(0, at + 1).join("/")}/`})}><Text of={name}/></a>{" / "}</>)}
    <Text of={last}/>
  </>;
}

function Bucket({bucket = "", prefix = "", object, show = "Objects", after, version}: Place): VNode {
  const path = object ?? prefix, loaded = useLoaded(() => bucketRights(bucket, folderOf(path))), rights = loaded.data, summary = rights?.bucket;
  // A user who may manage the file system but not read it gets no summary, and comes by a link.
  const ofKind = summary?.kind === "files" || fileTabs.includes(show) ? fileTabs : rights && may("s3:ListBucketVersions", rights) ? ["Versions"] : [];
  const isLive = !rights || !isInSnapshot(path, rights);
  const shown = rights ? ["Objects", ...ofKind, ...isLive && mayWalk(rights) ? ["Sizes"] : [], ...maySeeSettings(rights) ? ["Settings"] : []] : [];
  const tabs = Object.fromEntries(shown.map(one => [one, link("buckets", {bucket, prefix: path, show: one})]));
  return <Page title={<Path bucket={bucket} path={object || show === "Versions" ? path : folderOf(path)} show={show}/>} actions={<>
    <Public of={summary}/>
    {summary?.size && <small>{plural(summary.size.objects, "object")}, {sizeText(summary.size)}</small>}
    {shown.length > 1 && <Tabs of={tabs} chosen={show}/>}
  </>}>
    <Show of={loaded}>{known => object ? <ObjectDetails bucket={bucket} name={object} rights={known}/>
      : show === "Settings" ? <BucketSettings bucket={bucket} rights={known}/>
      : show === "Sizes" ? <Sizes bucket={bucket} folder={folderOf(prefix)}/>
        : show === "Versions" ? <Versions bucket={bucket} prefix={prefix} after={after} version={version} rights={known}/>
          : fileTabs.includes(show) ? <FileSystem page="buckets" bucket={bucket} show={show} after={after}/>
            : <Folder bucket={bucket} prefix={prefix} after={after} rights={known}/>}</Show>
  </Page>;
}

export const Buckets = (place: Place): VNode => place.bucket && session.signer ? <Bucket {...place}/> : <BucketList {...place}/>;
