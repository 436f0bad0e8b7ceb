// Deletes many objects, and whole folders.
import {all, call, decoded, pathOf, text} from "./aws";
import {plural, reason} from "./format";
import type {Progress} from "./parts/form";
import type {Fields} from "./signing";
import {xmlOf} from "./xml";

interface Doomed {Key: string, VersionId?: string, ETag?: string}
/** A folder stands for all keys that begin with its own. An object with `etag` stays if it has other contents by now. */
export interface Entry {key: string, isFolder: boolean, etag?: string}

const batchMax = 1000;
/** XML cannot carry these characters. */
const needsUrl = ({Key}: Doomed): boolean => /[\p{Cc}\uFFFE\uFFFF]/u.test(Key);

/** Returns a sentence for each object that stays. */
async function deleteBatch(bucket: string, batch: Doomed[]): Promise<string[]> {
  const failures: string[] = [], plain = batch.filter(one => !needsUrl(one));
  for (const {Key, VersionId, ETag} of batch.filter(needsUrl))
    await call("DELETE", pathOf(bucket, Key), {query: {...VersionId && {versionId: VersionId}}, headers: {...ETag && {"if-match": ETag}}})
      .catch(failure => failures.push(`${Key}: ${reason(failure)}`));
  if (plain.length === 0) return failures;
  const body = xmlOf("Delete", {Quiet: "true", Object: plain.map(one => ({...one}))});
  const {xml} = await call("POST", pathOf(bucket), {query: {delete: ""}, body, summed: true});
  return [...failures, ...all(xml, "Error").map(one => `${text(one, "Key")}: ` +
    (text(one, "Code") === "PreconditionFailed" ? "Somebody has replaced it since the list was loaded." : `${text(one, "Code")}: ${text(one, "Message")}`))];
}

async function* batchesIn(bucket: string, {key, isFolder}: Entry, withVersions: boolean): AsyncGenerator<Doomed[]> {
  for (let from: Fields | null = {}; from;) {
    const query: Fields = {...withVersions ? {versions: ""} : {"list-type": "2"}, "prefix": key, "encoding-type": "url", "max-keys": String(batchMax), ...from};
    const {xml} = await call("GET", pathOf(bucket), {query});
    const listed = all(xml, "Contents, Version, DeleteMarker").map(one => ({Key: decoded(text(one, "Key")), VersionId: text(one, "VersionId") || undefined}));
    const batch = listed.filter(one => isFolder || one.Key === key);
    yield batch;
    from = text(xml, "IsTruncated") !== "true" || batch.length < listed.length ? null
      : withVersions ? {"key-marker": decoded(text(xml, "NextKeyMarker")), "version-id-marker": text(xml, "NextVersionIdMarker")}
        : {"continuation-token": text(xml, "NextContinuationToken")};
  }
}

/** Goes on after a refused object, and throws at the end if any stays. */
export async function deleteEntries(bucket: string, entries: Entry[], withVersions: boolean, {say, signal}: Progress): Promise<string> {
  let deleted = 0, refused = 0, firstRefusal = "";
  const run = async (batch: Doomed[]): Promise<void> => {
    if (signal.aborted) throw new Error("You have stopped it.");
    const failures = await deleteBatch(bucket, batch);
    deleted += batch.length - failures.length;
    refused += failures.length;
    firstRefusal ||= failures[0] ?? "";
    say(`Deleted ${plural(deleted, "object")} so far.`);
  };
  // A directory of a file bucket can go only after its contents.
  const folderKeys: Doomed[] = [];
  try {
    if (!withVersions) await run(entries.filter(one => !one.isFolder).map(one => ({Key: one.key, ETag: one.etag})));
    for (const entry of entries.filter(one => one.isFolder || withVersions))
      for await (const batch of batchesIn(bucket, entry, withVersions)) {
        folderKeys.push(...batch.filter(one => one.Key.endsWith("/")));
        await run(batch.filter(one => !one.Key.endsWith("/")));
      }
    while (folderKeys.length > 0) await run(folderKeys.splice(-batchMax).reverse());
  } catch (failure) {
    throw new Error(`The deletion stopped after ${plural(deleted, "object")}. ${reason(failure)}`, {cause: failure});
  }
  if (refused > 0) throw new Error(`Deleted ${plural(deleted, "object")}, but could not delete ${refused}. ${firstRefusal}`);
  return `Deleted ${plural(deleted, withVersions ? "version" : "object")} from ${bucket}.`;
}
