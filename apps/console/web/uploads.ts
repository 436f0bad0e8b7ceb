// The uploads of this tab. They go on while the user looks at other pages.
import {call, element, pathOf, Refusal, text, unless, type Answer, type Options} from "./aws";
import {reason} from "./format";
import {reloadAll} from "./hooks";
import {base64, sha256, type Fields} from "./signing";

export interface Upload {
  bucket: string, key: string, file: File, sent: number, error: string, stop: AbortController,
  state: "waiting" | "running" | "done" | "exists" | "failed",
  /** The object that has the name. Its ETag is empty if the user may not read it. */
  found?: {etag: string},
  /** An attempt has ended without a reply. */
  mayHaveArrived?: boolean,
}

const partBytesMin = 16 << 20, partsMax = 10_000, runningMax = 3, outageMsMax = 60_000, pauseMs = 1000;
export const uploads: Upload[] = [];
const waiting: Upload[] = [];
/** All uploads share the outage, so that a long one ends the whole queue soon. */
let running = 0, outageBegan = 0;

addEventListener("beforeunload", event => { if (running > 0) event.preventDefault(); });

async function send(one: Upload, method: string, options: Options): Promise<Answer> {
  for (;;) {
    try {
      const answer = await call(method, pathOf(one.bucket, one.key), {...options, signal: one.stop.signal});
      if (method === "PUT") outageBegan = 0;
      return answer;
    } catch (failure) {
      if (!(failure instanceof Refusal) || ![502, 503, 504].includes(failure.status) || one.stop.signal.aborted) throw failure;
      one.mayHaveArrived ||= method === "PUT";
      if (Date.now() - (outageBegan ||= Date.now()) > outageMsMax) throw failure;
      await new Promise(resume => setTimeout(resume, pauseMs));
    }
  }
}

const putPiece = (one: Upload, from: number, to: number, options: Options): Promise<Answer> =>
  send(one, "PUT", {...options, body: one.file.slice(from, to), progress: sent => { one.sent = from + sent; }});

async function putParts(one: Upload, headers: Fields, condition: Fields): Promise<void> {
  const uploadId = text((await send(one, "POST", {query: {uploads: ""}, headers})).xml, "UploadId");
  const step = Math.max(partBytesMin, Math.ceil(one.file.size / partsMax));
  try {
    let parts = "";
    for (let from = 0, number = 1; from < one.file.size; from += step, number++) {
      const part = await putPiece(one, from, from + step, {query: {uploadId, partNumber: String(number)}});
      parts += `<Part>${element("PartNumber", number)}${element("ETag", part.headers.etag)}</Part>`;
    }
    await send(one, "POST", {query: {uploadId}, headers: condition, body: `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`});
  } catch (failure) {
    await call("DELETE", pathOf(one.bucket, one.key), {query: {uploadId}}).catch(() => { one.error = " Its parts still take space."; });
    throw failure;
  }
}

/** The node stores the file only if the name is still free, or still has the object that the user has chosen to replace. */
async function transfer(one: Upload): Promise<"done" | "exists"> {
  const look = (): Promise<Answer | null> => send(one, "HEAD", {headers: {"x-amz-checksum-mode": "ENABLED"}}).catch(unless(400, 403, 404));
  const isSmall = one.file.size <= partBytesMin;
  let there = one.found ? null : await look();
  if (!there) {
    const headers = {"content-type": one.file.type || "application/octet-stream"};
    const condition: Fields = !one.found ? {"if-none-match": "*"} : one.found.etag ? {"if-match": one.found.etag} : {};
    try {
      await (isSmall ? putPiece(one, 0, one.file.size, {headers: {...headers, ...condition}, summed: true}) : putParts(one, headers, condition));
      return "done";
    } catch (failure) {
      if (one.found && failure instanceof Refusal && failure.code === "NoSuchKey") return transfer(Object.assign(one, {found: undefined}));
      if (!(failure instanceof Refusal) || failure.code !== "PreconditionFailed") throw failure;
    }
    there = await look();
  }
  if (one.mayHaveArrived && isSmall && there?.headers["x-amz-checksum-sha256"] === base64(await sha256(one.file))) return "done";
  one.error = (one.found ? "Somebody has written this object again." : "An object has this name.") + one.error;
  one.found = {etag: there?.headers.etag ?? ""};
  return "exists";
}

async function work(): Promise<void> {
  running++;
  for (let one; (one = waiting.shift());) {
    one.state = "running";
    try {
      one.state = await transfer(one);
    } catch (failure) {
      one.state = "failed";
      one.error = (one.stop.signal.aborted ? "You cancelled it." : reason(failure)) + one.error;
    }
  }
  running--;
  reloadAll();
}

function enqueue(one: Upload): void {
  if (running === 0) outageBegan = 0;
  waiting.push(Object.assign(one, {state: "waiting", sent: 0, error: "", stop: new AbortController()}));
  if (running < runningMax) void work();
}

/** Repeats a failed upload, or lets one replace the object that it has found. It does nothing unless the upload is still in that state. */
export function resume(one: Upload, from: "failed" | "exists"): void {
  if (one.state === from) enqueue(one);
}

export function upload(bucket: string, key: string, file: File): void {
  const one: Upload = {bucket, key, file, sent: 0, error: "", stop: new AbortController(), state: "waiting"};
  uploads.push(one);
  enqueue(one);
}

/** Uploads a dropped file, or all files in a dropped folder. */
export async function uploadEntry(bucket: string, prefix: string, entry: FileSystemEntry): Promise<void> {
  const key = prefix + entry.name;
  if (entry.isFile) return upload(bucket, key, await new Promise((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject)));
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  for (let some; (some = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject))).length;)
    for (const child of some) await uploadEntry(bucket, `${key}/`, child);
}
