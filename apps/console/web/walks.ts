// The walks over a bucket that the cluster does: sizes by folder, emptying and rewinding (docs/buckets.md#the-requests).
import {call, callJson, isRefused, pathOf} from "./aws";
import {bytes, plural, reason} from "./format";
import type {Progress} from "./parts/form";
import type {Fields} from "./signing";

export interface FolderSums {name: string, objects: number, bytes: number, old_versions: number, old_bytes: number, delete_markers: number}
export interface Outcome {
  state: string, failure: string, begun_ms: number, undo_snapshot: string, restored: number, separated: number, removed: number, bytes: number,
  left: number, first_left: {key: string, reason: string}[],
}
type Kind = "empty" | "rewind";

const pollMs = 300, silenceMsMax = 60_000;
export const amounts = ["objects", "bytes", "old_versions", "old_bytes", "delete_markers"] as const;

/** A key that is not UTF-8 stays encoded. */
export function decodedKey(encoded: string): string {
  try {
    return decodeURIComponent(encoded);
  } catch {
    return encoded;
  }
}

export async function* pagesOf<T>(bucket: string, query: Fields, signal?: AbortSignal): AsyncGenerator<{rows: T[], next: string}> {
  let after = "";
  do {
    const page = await callJson<{rows: T[], next: string}>(pathOf(bucket), {...query, ...after && {after}}, signal);
    yield page;
    after = page.next;
  } while (after);
}

/** Returns the rows of the first pages, so that a plan comes soon for any bucket. */
export async function firstRows<T>(bucket: string, query: Fields, signal: AbortSignal): Promise<{rows: T[], isWhole: boolean}> {
  const rows: T[] = [];
  let pages = 0;
  for await (const page of pagesOf<T>(bucket, query, signal)) {
    rows.push(...page.rows);
    if (page.next && ++pages === 10) return {rows, isWhole: false};
  }
  return {rows, isWhole: true};
}

export const countsOf = (kind: Kind, {restored, removed, bytes: size}: Outcome): string => kind === "rewind"
  ? `Restored ${plural(restored, "object")} (${bytes(size)}), and removed ${plural(removed, "object")}.`
  : `Removed ${plural(removed, "object or version", "objects and versions")} (${bytes(size)}).`;

/** Starts the order, and waits until it has ended. The signal cancels it. */
export async function carryOut(kind: Kind, bucket: string, prefix: string, more: Fields, {say, signal}: Progress): Promise<Outcome> {
  const query = {[`dunlin-${kind}`]: "", prefix};
  const ask = async (method: string, further: Fields = {}): Promise<Outcome> => JSON.parse((await call(method, pathOf(bucket), {query: {...query, ...further}})).text);
  let now = await ask("POST", more), heardAt = Date.now(), isStopping = false;
  while (now.state === "RUNNING") {
    say(`${countsOf(kind, now)} The work goes on in the cluster if you close this tab.${now.failure && ` It retries after: ${now.failure}`}`);
    await new Promise(resume => setTimeout(resume, pollMs));
    try {
      const cancels: boolean = signal.aborted && !isStopping;
      now = await (cancels ? ask("POST", {cancel: ""}) : ask("GET"));
      isStopping ||= cancels;
      heardAt = Date.now();
    } catch (failure) {
      if (isRefused(failure) || Date.now() - heardAt > silenceMsMax) throw new Error(`${reason(failure)} The work may go on in the cluster.`, {cause: failure});
    }
  }
  return now;
}

/** Returns an empty text if the order has done everything. */
export function shortfallOf({state, failure, left, first_left, separated}: Outcome): string {
  if (state !== "DONE") return state === "CANCELLED" ? "It was stopped before its end." : `It has failed: ${failure}.`;
  const examples = first_left.slice(0, 3).map(one => `${decodedKey(one.key)}: ${one.reason.replace(/\.$/, "")}`).join("; ");
  return [left && `It has left ${plural(left, "key")}. ${examples}.`, separated && `${plural(separated, "hard link")} came back as separate files.`].filter(Boolean).join(" ");
}
