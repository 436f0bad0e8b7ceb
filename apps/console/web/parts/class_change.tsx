// The plan for giving a bucket another storage class.
import {get, post} from "../api";
import {bytes, plural, sum} from "../format";
import type {Plan} from "./form";
import {Notice, Text} from "./widgets";

export interface ClassState {
  name: string, description: string, state: string, is_default: boolean, external: boolean, raw_bytes: number, tolerates: number, storage_classes: string[],
}
export interface Tier {storage_class: string, class_name: string}
export interface ClassReport {
  next: string,
  classes: ClassState[],
  promises: {class_name: string, quota_bytes: number, used_bytes: number, factor: number}[],
  policy: {tiers: Tier[], metadata_copies: number},
  inherited: Tier[],
  metadata_copies: number,
  pinning: "NO_LABELS" | "TOO_FEW_NODES" | "MOVING" | "PINNED",
  labels: string[],
  shares: {class_name: string, protection: string, bytes: number, pending_bytes: number, unreadable_bytes: number}[],
}

export const allClasses = async (): Promise<ClassState[]> => (await get<ClassReport>("/v1/classes")).classes;
export const classChoices = async (): Promise<Record<string, string>> =>
  Object.fromEntries((await allClasses()).filter(one => one.state !== "removing").map(one => [one.name, `${one.name}: ${one.description}`]));

export const protectionOf = (bucket: string, after = ""): Promise<ClassReport> => get(`/protection/${encodeURIComponent(bucket)}/${encodeURIComponent(after)}`);
export const standardClass = ({policy}: ClassReport): string => policy.tiers.find(one => one.storage_class === "STANDARD")?.class_name ?? "";
export const classOrder = (bucket: string, name: string): object => ({action: "SET", bucket, policy: {tiers: [{storage_class: "STANDARD", class_name: name}]}});

export async function classPlan(bucket: string, name: string): Promise<Plan> {
  await post("/v1/classes", {...classOrder(bucket, name), only_plan: true});
  const [now, then] = await Promise.all([protectionOf(bucket), post<ClassReport>("/v1/classes", {...classOrder(bucket, name), action: "SHOW"})]);
  const [from, to] = [standardClass(now), name].map(wanted => then.classes.find(one => one.name === wanted));
  const about = (one?: ClassState): string => !one ? "unknown"
    : `${one.description}${one.external ? "" : `, which survives the loss of ${plural(one.tolerates, "node")}`}`;
  return {shown: <>
    <p>Now: <Text of={about(from)}/>.</p><p>Afterwards: <Text of={about(to)}/>.</p>
    {from && to && !to.external && to.tolerates < from.tolerates && <Notice tone="warn">This lowers the protection of the bucket's data.</Notice>}
    {to?.external && <Notice tone="warn">The data leave this cluster, and are then as safe as that store.</Notice>}
    <p>{then.next && "More than "}{bytes(sum(then.shares.map(one => one.pending_bytes)))} must move. That happens in the background.</p>
  </>};
}
