// Signature Version 4. A key such as "a/../b" never passes through the browser's URL parser.
import {hmac as keyedHash} from "@noble/hashes/hmac.js";
import {sha256 as plainHash} from "@noble/hashes/sha2.js";
import {site, type Signer} from "./session";

export type Fields = Record<string, string>;

const utf8 = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);
const stamp = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, "");
export const hex = (bytes: Uint8Array): string => Array.from(bytes, one => one.toString(16).padStart(2, "0")).join("");
export const base64 = (bytes: Uint8Array): string => btoa(String.fromCharCode(...bytes));
export const escape = (text: string): string => encodeURIComponent(text).replace(/[!'()*]/g, one => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);
export const queryText = (query: Fields): string => Object.keys(query).sort().map(name => `${escape(name)}=${escape(query[name])}`).join("&");

/** Web Crypto is faster, but browsers offer it only over HTTPS and at loopback. */
export async function sha256(data: Blob | string): Promise<Uint8Array> {
  const bytes = typeof data === "string" ? utf8(data) : new Uint8Array(await data.arrayBuffer());
  return isSecureContext ? new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)) : plainHash(bytes);
}

const hmac = (key: Uint8Array, text: string): Uint8Array => keyedHash(plainHash, key, utf8(text));

const sessionMs = 8 * 3_600_000;

/** Begins a session, as actors/s3_gateway/console_keys.hpp describes. The secret is neither sent nor kept. */
export function signerFor(accessKey: string, secret: string, roleToken = ""): Signer {
  const token = ["console", site.region, Date.now() + sessionMs, hex(crypto.getRandomValues(new Uint8Array(8))), roleToken].join(":");
  return {accessKey, token, secret: hex(hmac(utf8(secret), `bound to ${token}`))};
}

export class Signature {
  readonly time = stamp(Date.now());
  private readonly scope: string[];

  constructor(private readonly signer: Signer, service: string, region = site.region) {
    this.scope = [this.time.slice(0, 8), region, service, "aws4_request"];
  }

  get credential(): string { return [this.signer.accessKey, ...this.scope].join("/"); }

  token(name: string): Fields { return this.signer.token ? {[name]: this.signer.token} : {}; }

  async of(method: string, path: string, query: Fields, headers: Fields, payload: string): Promise<string> {
    const {secret, ends = Infinity} = this.signer, names = Object.keys(headers).sort();
    if (!secret || Date.now() > ends) throw new Error("The session has ended. Sign out, and sign in again.");
    const canonical = [method, path, queryText(query), ...names.map(name => `${name}:${headers[name]}`), "", names.join(";"), payload];
    const text = ["AWS4-HMAC-SHA256", this.time, this.scope.join("/"), hex(await sha256(canonical.join("\n")))].join("\n");
    let key: Uint8Array = utf8(`AWS4${secret}`);
    for (const part of [...this.scope, text]) key = hmac(key, part);
    return hex(key);
  }
}
