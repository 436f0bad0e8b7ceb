// The file browser.
import type {VNode} from "preact";
import {useEffect, useState} from "preact/hooks";
import {may, type BucketRights} from "../account";
import {all, call, decoded, pathOf, text} from "../aws";
import {deleteEntries, type Entry} from "../deleting";
import {bytes, link, plural, visible, when} from "../format";
import {useLoaded, useOnce} from "../hooks";
import {folderPrefix} from "../inputs";
import {Action} from "../parts/action";
import {Copy} from "../parts/copy";
import type {Field} from "../parts/field";
import {DropZone} from "../parts/transfers";
import {Card, Notice, Show, Table, Text} from "../parts/widgets";
import {folderExists, folderOf} from "../places";
import {versioningOf} from "../rules";
import {FolderOrders, snapshotNames} from "./bucket_walks";
import {CopyLinks, Download} from "./object";

interface FolderProps {bucket: string, prefix: string, after?: string, rights: BucketRights}

const typingMs = 250;
export const pageQuery = {"max-keys": "200", "encoding-type": "url"};
export const isInSnapshot = (path: string, rights: BucketRights): boolean => rights.bucket?.kind === "files" && path.startsWith(".snapshot/");

/** Says what a write or a deletion destroys. `kept` is for a bucket that keeps every version. */
export function Loss({bucket, kept}: {bucket: string, kept: string}): VNode {
  const {data: status, error} = useOnce(() => versioningOf(bucket));
  const loss = "this destroys for good what was written to the same key while versioning was off or suspended.";
  return status === "Enabled" ? <p>{kept}</p> : status === "Suspended" ? <Notice tone="warn">Versioning is suspended, so {loss}</Notice>
    : status === "" ? <p>You cannot undo this.</p> : <p aria-busy={!error || undefined}>If versioning is not enabled, {loss}</p>;
}

function Delete({bucket, entries, rights, label = "Delete"}: {bucket: string, entries: Entry[], rights: BucketRights, label?: string}): VNode | null {
  const folders = entries.filter(one => one.isFolder).length, objects = entries.length - folders, hasVersions = rights.bucket?.has_versions !== false;
  const what = entries.length === 1 ? entries[0].key : [objects && plural(objects, "object"), folders && plural(folders, "folder")].filter(Boolean).join(" and ");
  const versions = {label: "Also delete all old versions, for good", check: true,
    when: () => may("s3:DeleteObjectVersion", rights) && may("s3:ListBucketVersions", rights) && hasVersions};
  return !may("s3:DeleteObject", rights) ? null : <Action form="objects.delete" label={label} danger stoppable title={`Delete ${what} from ${bucket}`} fields={{versions}}
    run={(values, progress) => deleteEntries(bucket, entries, !!values.versions, progress)}>{values => <>
      {folders > 0 && <p>A folder is deleted with everything in it.</p>}
      {!hasVersions || values.versions ? <p>You cannot undo this.</p> : <Loss bucket={bucket} kept="The old versions stay, and Rewind brings them back."/>}
    </>}</Action>;
}

function Listing({bucket, prefix, after, rights}: FolderProps): VNode {
  const folder = folderOf(prefix), [picked, setPicked] = useState<string[]>([]), mayRead = may("s3:GetObject", rights);
  const page = useLoaded(() => call("GET", pathOf(bucket), {query: {...pageQuery, "list-type": "2", "delimiter": "/", prefix, ...after && {"continuation-token": after}}}));
  return <Show of={page}>{({xml}) => {
    const next = text(xml, "NextContinuationToken");
    // A deletion that names an ETag needs the right to read.
    const rows = [...all(xml, "CommonPrefixes"), ...all(xml, "Contents")].map(one => ({
      key: decoded(text(one, "Key, Prefix")), isFolder: one.nodeName !== "Contents", size: Number(text(one, "Size")), time: text(one, "LastModified"),
      etag: mayRead && text(one, "ETag") || undefined,
    }));
    const chosen = rows.filter(one => picked.includes(one.key)), objects = chosen.filter(one => !one.isFolder).map(one => one.key);
    const pickAll = <input type="checkbox" aria-label="Select all" checked={chosen.length === rows.length} indeterminate={chosen.length > 0 && chosen.length < rows.length}
      onInput={event => setPicked(event.currentTarget.checked ? rows.map(one => one.key) : [])}/>;
    const empty = prefix === folder ? "Nothing is here." : `No name begins with "${visible(prefix.slice(folder.length))}".`;
    return <>
      <div class="listing"><Table rows={rows} id={one => one.key} empty={empty} headings={{Select: pickAll}} columns={{
        "Select": ({key}) => <input type="checkbox" aria-label={`Select ${key}`} checked={picked.includes(key)}
          onInput={() => setPicked(keys => keys.includes(key) ? keys.filter(one => one !== key) : [...keys, key])}/>,
        "Name": ({key, isFolder}) => <a href={link("buckets", {bucket, [isFolder ? "prefix" : "object"]: key})}><Text of={key.slice(folder.length) || "(this folder)"}/></a>,
        "Size": one => one.isFolder ? <span class="muted">Folder</span> : bytes(one.size),
        "Modified": one => one.time && when(one.time),
        "": one => <div class="row">
          {!one.isFolder && mayRead && <><Download bucket={bucket} name={one.key}/><CopyLinks bucket={bucket} names={[one.key]}/></>}
          <Delete bucket={bucket} entries={[one]} rights={rights}/>
        </div>,
      }}/></div>
      {next && <a href={link("buckets", {bucket, prefix, after: next})}>Next page</a>}
      {chosen.length > 0 && <div class="row selection">
        <b>{chosen.length} selected{next || after ? " on this page" : ""}</b>
        <Copy label="Copy keys" text={() => chosen.map(one => one.key).join("\n")}/>
        {objects.length > 0 && mayRead && <CopyLinks label="Copy links" bucket={bucket} names={objects}/>}
        <Delete label="Delete selected" bucket={bucket} entries={chosen} rights={rights}/>
      </div>}
    </>;
  }}</Show>;
}

/** Leads a user who may not list this folder to those that its policies name. */
function NamedFolders({bucket, folder, rights}: {bucket: string, folder: string, rights: BucketRights}): VNode {
  const below = rights.folders.filter(one => one !== folder);
  return below.length === 0 ? <p class="empty">You may not list the objects here.</p> : <Table rows={below} columns={{
    "The folders that you can use": prefix => <a href={link("buckets", {bucket, prefix})}><Text of={prefix}/></a>,
  }}/>;
}

function CreateFolder({bucket, folder}: {bucket: string, folder: string}): VNode {
  const name: Field = {label: "Name", clean: typed => {
    if (!folderPrefix(typed) || typed.split("/").some(one => one === "..")) throw new Error("This cannot name a folder.");
    return folderPrefix(typed);
  }};
  return <Action form="folder.create" label="Create folder" title={`Create a folder in ${bucket}/${folder}`} fields={{name}}
    conflict={async values => await folderExists(bucket, folder + values.name) && `The folder ${values.name} exists already.`}
    run={values => call("PUT", pathOf(bucket, folder + values.name), {headers: {"if-none-match": "*"}}).then(() => `The folder ${values.name} is created.`)}/>;
}

function OpenSnapshot({bucket, folder}: {bucket: string, folder: string}): VNode {
  const live = folder.replace(/^\.snapshot\/([^/]*\/)?/, "");
  return <Action form="snapshot.open" label="Open in a snapshot" title={`Open ${bucket}/${live} in a snapshot`}
    fields={{snapshot: {label: "Name of the snapshot", suggestions: () => snapshotNames(bucket)}}}
    run={async ({snapshot}) => { location.hash = link("buckets", {bucket, prefix: `.snapshot/${snapshot}/${live}`}); }}/>;
}

/** The part of the prefix after its last slash is a search. */
export function Folder(props: FolderProps): VNode {
  const {bucket, rights} = props, folder = folderOf(props.prefix), mayList = may("s3:ListBucket", rights), mayWrite = may("s3:PutObject", rights);
  const [typed, setTyped] = useState(props.prefix.slice(folder.length)), [prefix, setPrefix] = useState(props.prefix), isLive = !isInSnapshot(folder, rights);
  useEffect(() => {
    if (folder + typed === prefix) return;
    const timer = setTimeout(() => {
      history.replaceState(null, "", link("buckets", {bucket, prefix: folder + typed}));
      setPrefix(folder + typed);
    }, typingMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return <Card>
    {mayList && <header>
      <input type="search" aria-label="Name begins with" placeholder="Name begins with…" value={typed} onInput={event => setTyped(event.currentTarget.value)}/>
      <div class="row">
        {rights.bucket?.kind === "files" && <OpenSnapshot bucket={bucket} folder={folder}/>}
        {mayWrite && <CreateFolder bucket={bucket} folder={folder}/>}
        {isLive && <FolderOrders bucket={bucket} folder={folder} rights={rights}/>}
      </div>
    </header>}
    {!isLive && <Notice tone="quiet">This is a snapshot, which nobody can change.</Notice>}
    {mayWrite && <DropZone bucket={bucket} prefix={folder}/>}
    {mayList ? <Listing key={prefix} {...props} prefix={prefix} after={prefix === props.prefix ? props.after : undefined}/>
      : <NamedFolders bucket={bucket} folder={folder} rights={rights}/>}
  </Card>;
}
