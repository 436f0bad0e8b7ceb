// The orders about one file bucket. An operator gives them to the admin API, and a customer signs them as requests to S3.
import {get, post} from "./api";
import {call, callJson, pathOf} from "./aws";
import {command} from "./format";
import {session} from "./session";
import type {Fields} from "./signing";

/** A signed request gets a number of 64 bits as text. */
export type Large = number | string;
export interface Ids {uid: number, gid: number}
export interface ExportRule {
  clients: string[], read_only: boolean, trust_root: boolean, security: string[], needs_tls: boolean,
  users?: {squash_all: boolean, anonymous?: Ids | null, look_up_groups: boolean, high_ports: boolean} | null,
}
export interface Export extends ExportRule {
  withheld?: {clients: string[], reason: string} | null,
  rules: ExportRule[], uploads?: {owner?: Ids | null, file_mode: number, directory_mode: number} | null, restoring: boolean, conversion: string,
}
export interface FileBucket {name: string, account: string, class_name: string, addresses: string[], partitions: number, encryption?: string, files: Export}
export interface FileLimits {buckets: number, networks: string[], classes: string[], root: boolean, snapshots: number}
/** Only a customer has limits and rights. */
export interface Described {bucket: FileBucket, limits?: FileLimits, rights?: string[]}
export interface FileView extends Described {
  after: string,
  /** Returns the link to another page of this view. */
  pageAfter: (after: string) => string,
}

const requests = {
  CREATE: ["PUT", "files"], EXPORT: ["PUT", "export"], SET_CLASS: ["PUT", "class"], SET_UPLOADS: ["PUT", "upload-owner"],
  SET_QUOTA: ["PUT", "quotas"], RESET_QUOTA: ["DELETE", "quotas"],
  CREATE_SNAPSHOT: ["POST", "snapshots"], DELETE_SNAPSHOT: ["DELETE", "snapshots"], SCHEDULE_SNAPSHOTS: ["PUT", "snapshot-schedule"],
} as const;

export function readFiles<T>(what: "bucket" | "snapshots" | "quotas", bucket: string, after = ""): Promise<T> {
  return session.ticket ? get(`/file-${what}/${encodeURIComponent(bucket)}/${encodeURIComponent(after)}`)
    : callJson(pathOf(bucket), {[`dunlin-${what === "bucket" ? "files" : what}`]: "", ...after && {after}});
}

export async function describe(bucket: string): Promise<Described> {
  const said = await readFiles<{buckets: FileBucket[], account_limits?: FileLimits | null, rights?: string[]}>("bucket", bucket);
  return {bucket: said.buckets[0], limits: said.account_limits ?? undefined, rights: said.rights};
}

/** Repeats the order while its report has a further step. */
export async function giveOrder(action: keyof typeof requests, bucket: string, fields: object, after = ""): Promise<void> {
  const [method, selector] = requests[action], order = {...fields, ...after && {after}}, query = {[`dunlin-${selector}`]: ""};
  const {next}: {next?: string} = session.ticket ? await post("/v1/buckets", {action, bucket, ...order})
    : JSON.parse((await call(method, pathOf(bucket), method === "DELETE" ? {query: {...query, ...order}} : {query, body: JSON.stringify(order)})).text);
  if (next) await giveOrder(action, bucket, fields, next);
}

/** The export's own fields are its first rule. */
export const rulesOf = (files: Export): ExportRule[] => files.clients.length > 0 ? [files, ...files.rules] : [];

/** Returns whether the page offers the action. The node judges each order. */
export const mayOrder = (action: string, {limits, rights}: Described): boolean =>
  session.ticket ? !!session.mayChange : !!limits?.buckets && !!rights?.includes(action);

/** An operator's dialog shows its command. */
export const asCommand = (words: (values: Fields) => (string | number)[]): ((values: Fields) => string) | undefined =>
  session.ticket ? values => command(...words(values)) : undefined;
