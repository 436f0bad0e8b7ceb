import type {VNode} from "preact";
import {may, type BucketRights} from "../account";
import {all, call, decoded, pathOf, text} from "../aws";
import {bytes, link, when} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Show, Table, Text} from "../parts/widgets";
import {escape} from "../signing";
import {pageQuery} from "./folder";
import {Download} from "./object";

export function Versions({bucket, prefix, after, version, rights}: {bucket: string, prefix: string, after?: string, version?: string, rights: BucketRights}): VNode {
  const query = {...pageQuery, versions: "", prefix, ...after && {"key-marker": after}, ...version && {"version-id-marker": version}};
  const mayRead = may("s3:GetObjectVersion", rights);
  return <Card><Show of={useLoaded(() => call("GET", pathOf(bucket), {query}))}>{({xml}) => {
    const rows = all(xml, "Version, DeleteMarker").map(one => ({
      key: decoded(text(one, "Key")), versionId: text(one, "VersionId"), size: text(one, "Size"), time: text(one, "LastModified"), isLatest: text(one, "IsLatest") === "true",
    }));
    const next = {bucket, prefix, show: "Versions", after: decoded(text(xml, "NextKeyMarker")), version: text(xml, "NextVersionIdMarker")};
    return <>
      <Table rows={rows} id={one => `${one.versionId} ${one.key}`} empty="Nothing is here." columns={{
        "Key": one => <Text of={one.key}/>,
        "Modified": one => <>{when(one.time)} {one.isLatest && <Badge tone="accent">current</Badge>}</>,
        "Size": one => one.size ? bytes(Number(one.size)) : <Badge tone="warn">delete marker</Badge>,
        "": ({key, versionId, size, isLatest}) => <div class="row">
          {size && !isLatest && mayRead && may("s3:PutObject", rights) && <Action label="Restore" title={`Copy this version over the current ${key}?`}
            run={() => call("PUT", pathOf(bucket, key), {headers: {"x-amz-copy-source": `${pathOf(bucket, key)}?versionId=${escape(versionId)}`}})}/>}
          {size && mayRead && <Download bucket={bucket} name={key} query={{versionId}}/>}
          {may("s3:DeleteObjectVersion", rights) &&
            <Action label="Delete" danger title={`Delete this version of ${key} for good?`} run={() => call("DELETE", pathOf(bucket, key), {query: {versionId}})}/>}
        </div>,
      }}/>
      {text(xml, "IsTruncated") === "true" && <a href={link("buckets", next)}>Next page</a>}
    </>;
  }}</Show></Card>;
}
