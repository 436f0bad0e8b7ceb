import type {VNode} from "preact";
import {all, call, decoded, pathOf, text} from "../aws";
import {bytes, link, when} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {DropZone} from "../parts/transfers";
import {Card, Show, Table, Text} from "../parts/widgets";
import {DeleteObject, Download} from "./object";

export const pageQuery = {"max-keys": "200", "encoding-type": "url"};

/** The part of the prefix after its last slash is a search. */
export function Folder({bucket, prefix, after}: {bucket: string, prefix: string, after?: string}): VNode {
  const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
  const page = useLoaded(() => call("GET", pathOf(bucket), {query: {...pageQuery, "list-type": "2", "delimiter": "/", prefix, ...after && {"continuation-token": after}}}));
  return <Card>
    <header>
      <input type="search" aria-label="Name begins with" placeholder="Name begins with…" defaultValue={prefix.slice(folder.length)}
        onChange={event => { location.hash = link("buckets", {bucket, prefix: folder + event.currentTarget.value}); }}/>
      <Action label="Create folder" fields={{name: {label: "Name"}}} run={({name}) => call("PUT", pathOf(bucket, `${folder}${name}/`), {headers: {"if-none-match": "*"}})}/>
    </header>
    <DropZone bucket={bucket} prefix={folder}/>
    <Show of={page}>{({xml}) => {
      const next = text(xml, "NextContinuationToken");
      const rows = [...all(xml, "CommonPrefixes"), ...all(xml, "Contents")]
        .map(one => ({key: decoded(text(one, "Key, Prefix")), size: text(one, "Size"), time: text(one, "LastModified")}));
      return <>
        <Table rows={rows} id={one => one.key} empty="Nothing is here." columns={{
          "Name": ({key, size}) => <a href={link("buckets", {bucket, [size ? "object" : "prefix"]: key})}><Text of={key.slice(folder.length) || "(this folder)"}/></a>,
          "Size": one => one.size ? bytes(Number(one.size)) : <span class="muted">Folder</span>,
          "Modified": one => one.time && when(one.time),
          "": ({key, size}) => size && <div class="row"><Download bucket={bucket} name={key}/><DeleteObject bucket={bucket} name={key}/></div>,
        }}/>
        {next && <a href={link("buckets", {bucket, prefix, after: next})}>Next page</a>}
      </>;
    }}</Show>
  </Card>;
}
