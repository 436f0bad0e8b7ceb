// The calls of operators.
import {replaceSession, session, site, type Session} from "./session";

export interface Report<T> {node: string, age_ms: number, error: string, body: T | null}
export interface NodeView {
  name: string, state: string, version: string, roles: string[], warnings: string[], troubles: string[],
  used_bytes?: number, free_bytes?: number, drained?: boolean, certificate_ends?: string,
}
export interface PartitionView {id: number, range: string, leader: string | null, term: number, replicas: string[], resting: boolean}
interface NodeStatus {
  uptime_s: number,
  storage?: {bytes?: number, capacity?: number, room?: number, lacking?: number},
  peers: {node: string, connected: boolean}[],
  partitions: {id: number, applied: number, commit: number}[],
  disks: {folder: string, class: string, state: string, bytes: number, room: number, capacity?: number}[],
}
interface Health {
  verdict: string, reason: string, warnings: string[], survives: number, limited_by: string, survives_by_class: Record<string, number>,
  survives_losses: number, losses_limited_by: string, troubles: {kind: string, text: string, node?: string}[],
}
export interface Cluster {
  view: {nodes: NodeView[], partitions: PartitionView[], backup_age_s: number | null, usable_bytes: Record<string, number>, health: Health},
  racks: Record<string, string>,
  reports: Report<NodeStatus>[],
}

const readMsMax = 8000;
const silence = (isOrder: boolean): string => site.seed ? "The lab does not answer."
  : `The console's node ${site.node} does not answer.${isOrder ? " It may have carried out the request." : ""}`;

async function request<T>(path: string, token: string | undefined, timeoutMs: number, body?: object | string): Promise<T> {
  const answer = await fetch(`api${path}`, {
    method: body === undefined ? "GET" : "POST", headers: {Authorization: `Bearer ${token}`}, body: JSON.stringify(body), cache: "no-store",
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => { throw new Error(silence(timeoutMs > readMsMax)); });
  if (answer.status === 401 && token === session.ticket) replaceSession({});
  const reply = await answer.json().catch(() => { throw new Error(silence(timeoutMs > readMsMax)); });
  if (answer.status >= 502 && reply.error && !site.seed) throw new Error(`${reply.error.replace(/\.$/, "")}. The overview shows whether nodes or leaders are missing.`);
  if (!answer.ok || reply.refusal) throw new Error(reply.error ?? reply.refusal);
  return reply;
}

export const operatorSession = (secret: string): Promise<Session> => request("/session", secret, 5000, {});
export const signLink = async (host: string, target: string): Promise<string> =>
  (await request<{suffix: string}>("/link", session.ticket, 8000, {host, target})).suffix;
export const endTicket = (): Promise<unknown> => request("/sign-out", session.ticket, 8000, {});
export const askLab = <T>(line: string): Promise<T> => request("/lab", session.ticket, 600_000, line);
export const getCluster = (): Promise<Cluster> => request("/cluster", session.ticket, 3000);
export const getAll = <T>(path: string): Promise<Report<T>[]> => request(`/all${path}`, session.ticket, 3000);
export const get = <T>(path: string, node = site.node): Promise<T> => request(`/node/${encodeURIComponent(node)}${path}`, session.ticket, readMsMax);
export const post = <T>(path: string, body: object, node = site.node): Promise<T> =>
  request(`/node/${encodeURIComponent(node)}${path}`, session.ticket, 60_000, body);

/** Returns the answers that are current. */
export const current = <T>(all: Report<T>[]): (T & {node: string})[] => all.flatMap(({node, error, body}) => body && !error ? [{...body, node}] : []);
