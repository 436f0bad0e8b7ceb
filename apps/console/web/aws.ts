// S3, IAM and STS calls with the user's own signature.
import {endTicket, signLink} from "./api";
import {work} from "./hooks";
import {replaceSession, session, site, type Signer} from "./session";
import {base64, escape, hex, queryText, sha256, Signature, type Fields} from "./signing";

export {element} from "./xml";

/** `code` is empty if the reply has no document. */
export class Refusal extends Error {
  constructor(readonly status: number, readonly code: string, message: string) { super([code, message].filter(Boolean).join(": ")); }
}

/** Returns whether the same request would fail again. */
export const isRefused = (failure: unknown): boolean => failure instanceof Refusal && failure.status >= 400 && failure.status < 500 && failure.status !== 429;

/** Returns a handler that turns these statuses into null. */
export const unless = (...statuses: number[]) => (failure: unknown): null => {
  if (failure instanceof Refusal && statuses.includes(failure.status)) return null;
  throw failure;
};

export interface Options {
  query?: Fields, headers?: Fields, body?: Blob | string, service?: string, signer?: Signer,
  /** The answer is the contents of an object, which are never parsed. */
  binary?: boolean,
  /** Sends the body's SHA-256 as its checksum. */
  summed?: boolean,
  progress?: (bytes: number) => void,
  signal?: AbortSignal,
}
export interface Answer {headers: Fields, xml: Document | null, text: string, bytes: ArrayBuffer}

const hashedBytesMax = 1 << 30;
/** The regions of the buckets that have redirected a request. */
const regions = new Map<string, string>();

/** A browser has only six connections. In an outage, the reads of a page that the user has left would hold them all. */
let leaving = new AbortController();
addEventListener("hashchange", () => {
  if (work.running > 0) return;
  leaving.abort();
  leaving = new AbortController();
});

export const all = (root: ParentNode | null, selector: string): Element[] => [...root?.querySelectorAll(selector) ?? []];
export const text = (root: ParentNode | null, selector: string): string => root?.querySelector(selector)?.textContent ?? "";
export const pathOf = (bucket: string, key?: string): string => `/${escape(bucket)}${key ? `/${key.split("/").map(escape).join("/")}` : ""}`;
/** Decodes a key in a listing that has `encoding-type=url`. */
export const decoded = (key: string): string => decodeURIComponent(key.replaceAll("+", " "));

function signatureFor(service = "s3", signer = session.signer, region = site.region): Signature {
  if (!signer) throw new Error("Sign in with an access key.");
  return new Signature(signer, service, region);
}

// Only XMLHttpRequest reports the progress of an upload, and parses XML under Trusted Types.
function pass(method: string, target: string, headers: Fields, options: Options, outer: Fields = {}): Promise<XMLHttpRequest> {
  return new Promise((resolve, reject) => {
    options.signal?.throwIfAborted();
    const request = new XMLHttpRequest(), abort = (): void => request.abort();
    request.open("POST", "pass");
    request.setRequestHeader("Pass-Method", method);
    request.setRequestHeader("Pass-Target", target);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(`Pass-Header-${name}`, value);
    for (const [name, value] of Object.entries(outer)) request.setRequestHeader(name, value);
    if (options.binary) request.responseType = "arraybuffer"; else request.overrideMimeType("text/xml; charset=utf-8");
    request.upload.onprogress = sent => options.progress?.(sent.loaded);
    request.onloadend = () => {
      options.signal?.removeEventListener("abort", abort);
      if (request.status) resolve(request); else reject(new Refusal(503, "NoAnswer", `The node ${site.node} does not answer.`));
    };
    options.signal?.addEventListener("abort", abort);
    request.send(options.body ?? "");
  });
}

const causeOf = (status: number): string => status === 403 ? "You lack the right for this." : status === 404 ? "It does not exist."
  : status === 413 ? "A proxy in front of the console refuses so large a request."
    : status >= 500 ? `The node ${site.node} cannot serve this now.` : `The request is refused without a reason (status ${status}).`;

function answerOf(request: XMLHttpRequest): Answer {
  const status = Number(request.getResponseHeader("Pass-Status") ?? request.status), isText = request.responseType === "";
  if (request.status === 401) replaceSession({});
  if (request.status !== 200 && isText && request.responseText.startsWith("{")) throw new Refusal(status, "", JSON.parse(request.responseText).error);
  const xml = isText && request.responseText.startsWith("<") ? request.responseXML : null;
  if (status >= 400 && session.signer && !session.ticket && text(xml, "Error > Code") === "ExpiredToken") replaceSession({});
  if (status >= 300 || xml?.documentElement.nodeName === "Error")
    throw new Refusal(status, text(xml, "Code"), text(xml, "Code") ? text(xml, "Message") : causeOf(status));
  const headers = Object.fromEntries([...request.getAllResponseHeaders().matchAll(/^pass-header-(.+?): (.*)$/gm)].map(one => one.slice(1)));
  return {headers, xml, text: isText ? request.responseText : "", bytes: isText ? new ArrayBuffer(0) : request.response};
}

async function send(method: string, path: string, options: Options, region?: string): Promise<XMLHttpRequest> {
  const {query = {}, body = "", signer = session.signer} = options, target = [path, queryText(query)].filter(Boolean).join("?");
  const digest = body instanceof Blob && body.size > hashedBytesMax ? null : await sha256(body), payload = digest ? hex(digest) : "UNSIGNED-PAYLOAD";
  const unsigned = {
    ...options.headers, ...digest && options.summed && {"x-amz-checksum-sha256": base64(digest)}, "host": new URL(site.s3).host, "x-amz-content-sha256": payload,
  };
  if (signer?.byNode)
    return pass(method, target, unsigned, options, {"Authorization": `Bearer ${session.ticket}`, "Pass-Scope": `${region ?? site.region}/${options.service ?? "s3"}`});
  const signature = signatureFor(options.service, signer, region), headers = {...unsigned, ...signature.token("x-amz-security-token"), "x-amz-date": signature.time};
  const authorization = `AWS4-HMAC-SHA256 Credential=${signature.credential}, SignedHeaders=${Object.keys(headers).sort().join(";")}, ` +
    `Signature=${await signature.of(method, path, query, headers, payload)}`;
  return pass(method, target, {...headers, authorization}, options);
}

/** The node forwards a request to another region once it is signed for that region. */
export async function call(method: string, path: string, given: Options = {}): Promise<Answer> {
  const options = {...given, signal: given.signal ?? (method === "GET" ? leaving.signal : undefined)};
  const bucket = path.split("/")[1], first = await send(method, path, options, regions.get(bucket));
  const region = first.getResponseHeader("Pass-Header-X-Amz-Bucket-Region");
  if (first.getResponseHeader("Pass-Status") !== "301" || !region) return answerOf(first);
  regions.set(bucket, region);
  return answerOf(await send(method, path, options, region));
}

export const callJson = async <T>(path: string, query: Fields, signal?: AbortSignal): Promise<T> => JSON.parse((await call("GET", path, {query, signal})).text);

/** Reads an object's headers or contents. These replies have no readable error, so a refusal is repeated as a short GET, which names the cause. */
export const readObject = (method: "HEAD" | "GET", path: string, options: Options = {}): Promise<Answer> =>
  call(method, path, {...options, binary: method === "GET"}).catch(async failure => {
    if (failure instanceof Refusal && !failure.code) await call("GET", path, {query: options.query, headers: {range: "bytes=0-0"}}).catch(unless(416));
    throw failure;
  });

/** Returns nothing if the subresource is not set. */
export const settingOf = (path: string, name: string): Promise<Answer | null> => call("GET", path, {query: {[name]: ""}}).catch(failure => {
  if (failure instanceof Refusal && failure.status === 404 && failure.code !== "NoSuchBucket") return null;
  throw failure;
});

/** Replaces a subresource such as `policy` or `tagging`. An empty body deletes it. */
export async function configure(path: string, name: string, body: string, more: Fields = {}): Promise<void> {
  const query = {[name]: "", ...more};
  await (body.trim() ? call("PUT", path, {query, body, summed: true}) : call("DELETE", path, {query}));
}

export async function iam(Action: string, values: Fields = {}, options: Options = {}): Promise<Document | null> {
  const body = queryText({Action, Version: "2010-05-08", ...values}), headers = {"content-type": "application/x-www-form-urlencoded"};
  return (await call("POST", "/", {service: "iam", body, headers, ...options})).xml;
}

/** Returns the members of all pages of a listing. */
export async function iamList(action: string, values: Fields = {}): Promise<Element[]> {
  const members: Element[] = [];
  let Marker = "";
  do {
    const page = await iam(action, {...values, ...Marker && {Marker}});
    members.push(...all(page, "member"));
    Marker = text(page, "Marker");
  } while (Marker);
  return members;
}

/** A token or a password replaces the signature. */
export async function assumeRole(parameters: Fields): Promise<Document | null> {
  const body = queryText(parameters);
  return answerOf(await pass("POST", "/", {"host": new URL(site.s3).host, "content-type": "application/x-www-form-urlencoded"}, {body})).xml;
}

/** The tab forgets its session in any case. An operator with a role has two sessions to end. */
export async function signOut(): Promise<void> {
  const calls = await Promise.allSettled([
    session.ticket && !site.seed && endTicket(),
    session.signer?.secret && Date.now() < (session.signer.ends ?? Infinity) &&
      call("POST", "/", {query: {"dunlin-sign-out": ""}, signal: AbortSignal.timeout(15_000)}),
  ]);
  const failure = calls.find(one => one.status === "rejected")?.reason;
  history.replaceState(null, "", location.pathname);
  replaceSession(failure && failure.code !== "ExpiredToken"
    ? {problem: `This tab has signed out, but a copy of its session may work until it expires. ${failure.message}`} : {});
}

/** Returns a link to the S3 address. It downloads the object, and never displays it. The node signs a link that is to outlast a user's session. */
export async function presign(bucket: string, key: string, seconds: number, isShared: boolean, more: Fields = {}): Promise<string> {
  const signature = signatureFor(), {host, origin} = new URL(site.s3);
  // A browser would resolve the dots if the slashes around them were not escaped.
  const path = /(^|\/)\.\.?(\/|$)/.test(key) ? `/${escape(bucket)}/${escape(key)}` : pathOf(bucket, key);
  const query = {
    ...more, "response-content-disposition": "attachment", "X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": signature.credential,
    "X-Amz-Date": signature.time, "X-Amz-Expires": String(seconds), "X-Amz-SignedHeaders": "host",
  };
  const start = `${origin}${path}?${queryText(query)}`, target = `${pathOf(bucket, key)}?${queryText(query)}`;
  if (session.signer?.byNode) return start + await signLink(host, target);
  if (isShared) return start + JSON.parse((await call("POST", "/", {query: {"dunlin-link": ""}, body: JSON.stringify({host, target})})).text).suffix;
  const token = signature.token("X-Amz-Security-Token");
  return `${start}&${queryText(token)}&X-Amz-Signature=${await signature.of("GET", pathOf(bucket, key), {...query, ...token}, {host}, "UNSIGNED-PAYLOAD")}`;
}
