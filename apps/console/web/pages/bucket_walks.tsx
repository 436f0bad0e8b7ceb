// Emptying and rewinding a bucket, and its sizes by folder.
import type {VNode} from "preact";
import {useEffect, useState} from "preact/hooks";
import {may, type BucketRights} from "../account";
import {all, call, decoded, pathOf, text} from "../aws";
import {readFiles} from "../file_orders";
import {bytes, count, link, moment, plural, reason, sum} from "../format";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Kept, type Plan, type Progress} from "../parts/form";
import {Card, Meter, Notice, Table, Text} from "../parts/widgets";
import {folderField} from "../places";
import type {Fields} from "../signing";
import {amounts, carryOut, countsOf, decodedKey, firstRows, pagesOf, shortfallOf, type FolderSums} from "../walks";

interface InFolder {bucket: string, folder: string, rights: BucketRights}
interface Step {key: string, action: "restore" | "remove" | "leave", size: number}

const stepsShown = 8, foldersShown = 200, foldersMax = 100_000;

export const mayWalk = (rights: BucketRights): boolean => may("s3:ListBucket", rights) && (rights.bucket?.has_versions === false || may("s3:ListBucketVersions", rights));

/** Returns the newest first. A user who may not list the top of the bucket may still know the snapshots as those of a file system. */
export const snapshotNames = (bucket: string): Promise<string[]> =>
  readFiles<{snapshots: {name: string}[]}>("snapshots", bucket).then(found => found.snapshots.map(one => one.name).reverse(), async () =>
    all((await call("GET", pathOf(bucket), {query: {"list-type": "2", "delimiter": "/", "prefix": ".snapshot/", "encoding-type": "url"}})).xml, "CommonPrefixes")
      .map(one => decoded(text(one, "Prefix")).split("/")[1]));

export const typedName = (bucket: string): Field => ({label: `Type ${bucket} to confirm`, clean: typed => {
  if (typed !== bucket) throw new Error("This is another name.");
  return typed;
}});

export async function emptyFolder(bucket: string, folder: string, progress: Progress): Promise<string> {
  const outcome = await carryOut("empty", bucket, folder, {}, progress), shortfall = shortfallOf(outcome);
  if (shortfall) throw new Error(`${countsOf("empty", outcome)} ${shortfall}`);
  return countsOf("empty", outcome);
}

function Empty({bucket, folder}: InFolder): VNode {
  const plan = async ({folder: prefix}: Fields, {signal}: Progress): Promise<Plan> => {
    const {rows, isWhole} = await firstRows<FolderSums>(bucket, {"dunlin-folders": "", "depth": "0", prefix}, signal);
    const [objects, size, versions, oldSize, markers] = amounts.map(name => sum(rows.map(one => one[name])));
    return {shown: <Notice tone="warn">
      This destroys {isWhole ? "" : "more than "}{plural(objects, "object")}, {plural(versions, "old version")} and {plural(markers, "delete marker")} with {bytes(size + oldSize)} in
      {" "}<Text of={`${bucket}/${prefix}`}/>. No rewind by versions brings them back. Only what is locked, or closed to you, stays.
    </Notice>};
  };
  return <Action form="bucket.empty" label="Empty" title={`Empty ${bucket} or one of its folders`} danger stoppable plan={plan}
    fields={{folder: {...folderField("Folder", bucket), value: folder}, name: typedName(bucket)}} run={(values, run) => emptyFolder(bucket, values.folder, run)}>
    <p>This removes all objects, old versions, delete markers and open uploads, <b>for good</b>.</p>
  </Action>;
}

function Rewind({bucket, folder, rights}: InFolder): VNode {
  const hasFiles = rights.bucket?.kind === "files";
  const target = ({time, snapshot}: Fields): Fields => hasFiles ? {snapshot} : {to: String(new Date(time).getTime() + 999)};
  const plan = async (values: Fields, {signal}: Progress): Promise<Plan> => {
    const {rows, isWhole} = await firstRows<Step>(bucket, {"dunlin-rewind-plan": "", "prefix": values.folder, ...target(values)}, signal);
    const [restored, removed, left] = ["restore", "remove", "leave"].map(action => rows.filter(one => one.action === action).length);
    return rows.length === 0 && isWhole ? {isEmpty: true, shown: <Notice tone="quiet">Nothing differs from that state.</Notice>} : {shown: <>
      <Notice tone="warn">
        This restores {plural(restored, "object")}, and removes {plural(removed, "newer object")}{isWhole ? "" : ", among the first keys alone"}.
        {left > 0 && ` The past of ${plural(left, "key")} is unknown, so the rewind leaves it.`}
      </Notice>
      <Table rows={rows.slice(0, stepsShown)} columns={{Key: one => <Text of={decodedKey(one.key)}/>, Action: one => one.action, Size: one => bytes(one.size)}}/>
    </>};
  };
  const run = async (values: Fields, progress: Progress): Promise<Kept> => {
    const outcome = await carryOut("rewind", bucket, values.folder, target(values), progress), shortfall = shortfallOf(outcome);
    const undoing = outcome.undo_snapshot ? `To undo it, rewind to the snapshot ${outcome.undo_snapshot}.`
      : `To undo it, rewind to ${moment(outcome.begun_ms - 1000)}. ` +
        `If clients wrote in the second after that, use dunlin bucket rewind with --to ${new Date(outcome.begun_ms).toISOString()}.`;
    if (shortfall) throw new Error(`${countsOf("rewind", outcome)} ${shortfall} ${undoing}`);
    return new Kept(`${countsOf("rewind", outcome)} ${undoing}`);
  };
  const point: Record<string, Field> = hasFiles ? {snapshot: {label: "Back to the snapshot", suggestions: () => snapshotNames(bucket)}}
    : {time: {label: "Back to the time", time: true, help: "It is in your time zone, like the times in the lists. What was written in that second stays."}};
  return <Action form="bucket.rewind" label="Rewind" title={`Rewind ${bucket} or one of its folders`} danger stoppable plan={plan} run={run}
    fields={{folder: {...folderField("Folder", bucket), value: folder}, ...point}}>
    <p>This brings back what was replaced or deleted since then, and deletes what was added. Another rewind undoes it.</p>
  </Action>;
}

export function FolderOrders(props: InFolder): VNode | false {
  const {rights} = props, mayDelete = may(rights.bucket?.has_versions === false ? "s3:DeleteObject" : "s3:DeleteObjectVersion", rights);
  return mayWalk(rights) && <>
    {["s3:ListBucketVersions", "s3:PutObject", "s3:DeleteObject"].every(one => may(one, rights)) && <Rewind {...props}/>}
    {mayDelete && <Empty {...props}/>}
  </>;
}

export function Sizes({bucket, folder}: {bucket: string, folder: string}): VNode {
  const [{rows, isWhole, error}, setState] = useState({rows: [] as FolderSums[], isWhole: false, error: ""});
  useEffect(() => {
    const leaving = new AbortController(), sums = new Map<string, FolderSums>();
    const walk = async (): Promise<void> => {
      for await (const page of pagesOf<FolderSums>(bucket, {"dunlin-folders": "", "depth": "1", "prefix": folder}, leaving.signal)) {
        for (const row of page.rows) {
          const known = sums.get(row.name);
          if (known) for (const name of amounts) known[name] += row[name]; else sums.set(row.name, row);
        }
        setState({rows: [...sums.values()], isWhole: !page.next, error: ""});
        if (page.next && sums.size > foldersMax) throw new Error("There are too many folders for the console. Run dunlin bucket du.");
      }
    };
    walk().catch(failure => setState(now => ({...now, error: reason(failure)})));
    return () => leaving.abort();
  }, []);
  const whole = (one: FolderSums): number => one.bytes + one.old_bytes, total = sum(rows.map(whole));
  return <Card title="Sizes by folder" actions={isWhole ? <small>{bytes(total)} in all, without open uploads</small> : !error && <small aria-busy>Counting…</small>}>
    {error && <Notice tone="bad">{rows.length > 0 && "These sums are incomplete. "}<Text of={error}/></Notice>}
    {(isWhole || rows.length > 0) && <Table rows={rows.toSorted((a, b) => whole(b) - whole(a)).slice(0, foldersShown)} id={one => one.name} empty="Nothing is here." columns={{
      "Folder": one => decodedKey(one.name) === folder ? <span class="muted">Objects outside of folders</span>
        : <a href={link("buckets", {bucket, prefix: decodedKey(one.name), show: "Sizes"})}><Text of={decodedKey(one.name).slice(folder.length)}/></a>,
      "Share": one => <Meter value={whole(one) / total}/>,
      "Size": one => bytes(one.bytes),
      "Objects": one => count(one.objects),
      "Old versions": one => one.old_versions ? `${count(one.old_versions)} (${bytes(one.old_bytes)})` : "–",
      "Delete markers": one => one.delete_markers ? count(one.delete_markers) : "–",
    }}/>}
    {rows.length > foldersShown && <small>These are the largest {foldersShown} of {count(rows.length)} folders.</small>}
  </Card>;
}
