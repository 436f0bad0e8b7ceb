// The file browser.
import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {may, type BucketRights} from "../account";
import {all, call, decoded, pathOf, text} from "../aws";
import {deleteEntries, type Entry} from "../deleting";
import {bytes, link, plural, when} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Copy} from "../parts/copy";
import {DropZone} from "../parts/transfers";
import {Card, Show, Table, Text} from "../parts/widgets";
import {CopyLinks, Download} from "./object";

interface FolderProps {bucket: string, prefix: string, after?: string, rights: BucketRights}

export const pageQuery = {"max-keys": "200", "encoding-type": "url"};
export const folderOf = (key: string): string => key.slice(0, key.lastIndexOf("/") + 1);

function Delete({bucket, entries, rights, label = "Delete"}: {bucket: string, entries: Entry[], rights: BucketRights, label?: string}): VNode | null {
  const folders = entries.filter(one => one.isFolder).length, objects = entries.length - folders;
  const what = entries.length === 1 ? entries[0].key : [objects && plural(objects, "object"), folders && plural(folders, "folder")].filter(Boolean).join(" and ");
  const versions = {label: "Also delete all old versions, for good", check: true,
    when: () => may("s3:DeleteObjectVersion", rights) && may("s3:ListBucketVersions", rights) && rights.bucket?.has_versions !== false};
  return !may("s3:DeleteObject", rights) ? null : <Action label={label} danger title={`Delete ${what}?`} fields={{versions}}
    run={(values, progress) => deleteEntries(bucket, entries, !!values.versions, progress)}>
    <p>{folders > 0 && "A folder is deleted with everything in it. "}
      {rights.bucket?.has_versions === false ? "You cannot undo this." : "You can undo this only while the bucket keeps the old versions."}</p>
  </Action>;
}

function Listing({bucket, prefix, after, rights}: FolderProps): VNode {
  const folder = folderOf(prefix), [picked, setPicked] = useState<string[]>([]), mayRead = may("s3:GetObject", rights);
  const page = useLoaded(() => call("GET", pathOf(bucket), {query: {...pageQuery, "list-type": "2", "delimiter": "/", prefix, ...after && {"continuation-token": after}}}));
  return <Show of={page}>{({xml}) => {
    const next = text(xml, "NextContinuationToken");
    const rows = [...all(xml, "CommonPrefixes"), ...all(xml, "Contents")].map(one =>
      ({key: decoded(text(one, "Key, Prefix")), isFolder: one.nodeName !== "Contents", size: Number(text(one, "Size")), time: text(one, "LastModified")}));
    const chosen = rows.filter(one => picked.includes(one.key)), objects = chosen.filter(one => !one.isFolder).map(one => one.key);
    const pickAll = <input type="checkbox" aria-label="Select all" checked={chosen.length === rows.length} indeterminate={chosen.length > 0 && chosen.length < rows.length}
      onInput={event => setPicked(event.currentTarget.checked ? rows.map(one => one.key) : [])}/>;
    return <>
      <div class="listing"><Table rows={rows} id={one => one.key} empty="Nothing is here." headings={{Select: pickAll}} columns={{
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

/** The part of the prefix after its last slash is a search. */
export function Folder(props: FolderProps): VNode {
  const {bucket, prefix, rights} = props, folder = folderOf(prefix), mayList = may("s3:ListBucket", rights), mayWrite = may("s3:PutObject", rights);
  return <Card>
    {mayList && <header>
      <input type="search" aria-label="Name begins with" placeholder="Name begins with…" defaultValue={prefix.slice(folder.length)}
        onChange={event => { location.hash = link("buckets", {bucket, prefix: folder + event.currentTarget.value}); }}/>
      {mayWrite && <Action label="Create folder" fields={{name: {label: "Name"}}}
        run={({name}) => call("PUT", pathOf(bucket, `${folder}${name}/`), {headers: {"if-none-match": "*"}})}/>}
    </header>}
    {mayWrite && <DropZone bucket={bucket} prefix={folder}/>}
    {mayList ? <Listing {...props}/> : <NamedFolders bucket={bucket} folder={folder} rights={rights}/>}
  </Card>;
}
