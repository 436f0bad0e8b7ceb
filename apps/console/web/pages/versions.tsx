import type {VNode} from "preact";
import {may, type BucketRights} from "../account";
import {all, call, decoded, pathOf, readObject, text} from "../aws";
import {bytes, link, when} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Show, Table, Text} from "../parts/widgets";
import {folderOf} from "../places";
import {escape, type Fields} from "../signing";
import {FolderOrders} from "./bucket_walks";
import {Loss, pageQuery} from "./folder";
import {Download} from "./object";

/** A delete marker has no size and no ETag. */
interface Version {key: string, versionId: string, size: string, etag: string, time: string, isLatest: boolean}

const versionsIn = (xml: Document | null): Version[] => all(xml, "Version, DeleteMarker").map(one => ({
  key: decoded(text(one, "Key")), versionId: text(one, "VersionId"), size: text(one, "Size"), etag: text(one, "ETag"), time: text(one, "LastModified"),
  isLatest: text(one, "IsLatest") === "true",
}));

/** A copy takes its metadata and tags from its source, but these only from its request. */
const notCopied = /^x-amz-(server-side-encryption|storage-class|website-redirect-location)/;

function Restore({bucket, of: {key, versionId, time, etag}}: {bucket: string, of: Version}): VNode {
  const path = pathOf(bucket, key);
  const read = async (): Promise<Fields> => {
    const [latest] = versionsIn((await call("GET", pathOf(bucket), {query: {...pageQuery, "versions": "", "prefix": key, "max-keys": "1"}})).xml);
    return latest?.key === key ? {currentId: latest.versionId, currentTag: latest.etag} : {};
  };
  const run = async ({currentTag}: Fields): Promise<unknown> => {
    const kept = Object.entries((await readObject("HEAD", path, {query: {versionId}})).headers).filter(([name]) => notCopied.test(name));
    return call("PUT", path, {headers: {
      ...Object.fromEntries(kept), "x-amz-copy-source": `${path}?versionId=${escape(versionId)}`, "x-amz-copy-source-if-match": etag,
      ...currentTag ? {"if-match": currentTag} : {"if-none-match": "*"},
    }});
  };
  return <Action form="version.restore" label="Restore" title={`Restore ${key} as it was at ${when(time)}`} read={read} run={run}>
    <p>A copy of this version becomes the current one, with its encryption, storage class, metadata and tags. It does not get the version's ACL or lock.</p>
    <Loss bucket={bucket} kept="The version that is current now stays as an old one."/>
  </Action>;
}

/** Without versioning, each write reuses the id "null". */
function Delete({bucket, of: {key, versionId, time, etag, size, isLatest}, mayRead}: {bucket: string, of: Version, mayRead: boolean}): VNode {
  return <Action form="version.delete" label="Delete" danger title={`Delete the ${size ? "version" : "delete marker"} of ${key} from ${when(time)}`}
    run={() => call("DELETE", pathOf(bucket, key), {query: {versionId}, headers: {...versionId === "null" && etag && mayRead && {"if-match": etag}}})}>
    <p>{size ? `Its ${bytes(Number(size))} are lost for good.` : "A delete marker has no contents."}
      {isLatest && " The version before it, if there is one, becomes the current one."}</p>
  </Action>;
}

export function Versions({bucket, prefix, after, version, rights}: {bucket: string, prefix: string, after?: string, version?: string, rights: BucketRights}): VNode {
  const query = {...pageQuery, versions: "", prefix, ...after && {"key-marker": after}, ...version && {"version-id-marker": version}};
  const mayRead = may("s3:GetObjectVersion", rights), page = useLoaded(() => call("GET", pathOf(bucket), {query}));
  return <Card title="Versions" actions={<FolderOrders bucket={bucket} folder={folderOf(prefix)} rights={rights}/>}><Show of={page}>{({xml}) => {
    const next = {bucket, prefix, show: "Versions", after: decoded(text(xml, "NextKeyMarker")), version: text(xml, "NextVersionIdMarker")};
    return <>
      <Table rows={versionsIn(xml)} id={one => `${one.versionId} ${one.key}`} empty="Nothing is here." columns={{
        "Key": one => <Text of={one.key}/>,
        "Modified": one => <>{when(one.time)} {one.isLatest && <Badge tone="accent">current</Badge>}</>,
        "Size": one => one.size ? bytes(Number(one.size)) : <Badge tone="warn">delete marker</Badge>,
        "": one => <div class="row">
          {one.size && !one.isLatest && mayRead && may("s3:PutObject", rights) && <Restore bucket={bucket} of={one}/>}
          {one.size && mayRead && <Download bucket={bucket} name={one.key} query={{versionId: one.versionId}}/>}
          {may("s3:DeleteObjectVersion", rights) && <Delete bucket={bucket} of={one} mayRead={may("s3:GetObject", rights)}/>}
        </div>,
      }}/>
      {text(xml, "IsTruncated") === "true" && <a href={link("buckets", next)}>Next page</a>}
    </>;
  }}</Show></Card>;
}
