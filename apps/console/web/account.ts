// What the signed-in user may do. It only decides what the pages show: the node judges each request.
import {callJson, isRefused, pathOf, Refusal} from "./aws";
import {replaceSession, session} from "./session";

interface Account {arn: string, account: string, tenant?: string, has_keys: boolean, rights?: string[]}
export interface Size {bytes: number, objects: number, exact: boolean, bytes_max?: number}
/** A bucket of another region lacks all that is optional. */
export interface BucketSummary {
  name: string, created_ms: number, region: string, may_delete: boolean, may_configure: boolean,
  kind?: string, class?: string, public?: boolean, allows_public_acls?: boolean, has_versions?: boolean, size?: Size,
}
export interface BucketRights {rights?: string[], folders: string[], targets: string[], bucket?: BucketSummary}

const patienceMs = 5000;
const unknown: Account = {arn: "", account: "000000000000", has_keys: true};
/** An operator's own signer is the root user. Its pages must open without a quorum. */
const isRoot = session.ticket && !session.signer?.token;

async function readAccount(): Promise<Account> {
  try {
    const found = await callJson<Account>("/", {"dunlin-account": ""}, AbortSignal.timeout(patienceMs));
    sessionStorage.setItem("account", JSON.stringify(found));
    return found;
  } catch (failure) {
    if (!isRefused(failure)) return JSON.parse(sessionStorage.getItem("account") ?? "null") ?? unknown;
    if (!session.ticket && failure instanceof Refusal && failure.code !== "ExpiredToken") replaceSession({problem: `Your session has ended. ${failure.message}`});
    return {...unknown, has_keys: false, rights: []};
  }
}

export const account: Account = !session.signer || isRoot ? unknown : await readAccount();

/** While the rights are unknown, nothing is hidden. */
export const may = (action: string, of: {rights?: string[]} = account): boolean => of.rights?.includes(action) ?? true;

export const bucketRights = (bucket: string, folder: string): Promise<BucketRights> =>
  callJson<BucketRights>(pathOf(bucket), {"dunlin-rights": "", folder}, AbortSignal.timeout(patienceMs)).catch(failure => {
    if (isRefused(failure)) throw failure;
    return {folders: [], targets: []};
  });

export const kmsKeys = async (bucket: string): Promise<string[]> =>
  (await callJson<{kms_keys?: string[]}>(pathOf(bucket), {"dunlin-rights": "", "kms-keys": ""})).kms_keys ?? [];

const listedMax = 500;

/** Returns the next few hundred buckets that the user can reach. */
export async function reachableBuckets(after = ""): Promise<{buckets: BucketSummary[], next: string}> {
  const all = {buckets: [] as BucketSummary[], next: after};
  do {
    const page = await callJson<typeof all>("/", {"dunlin-buckets": "", "after": all.next});
    all.buckets.push(...page.buckets);
    all.next = page.next;
  } while (all.next && all.buckets.length < listedMax);
  return all;
}

export const bucketNames = async (): Promise<string[]> => (await reachableBuckets()).buckets.map(one => one.name);

/** Returns a name and a role, such as "alice" and "User of acme". */
export function signedIn(): [string, string] {
  if (session.ticket) return [session.name || (session.mayChange ? "Admin token" : "Reading token"), session.mayChange ? "Operator" : "Operator, read-only"];
  const [kind, ...path] = account.arn.split(":").slice(5).join(":").split("/");
  const role = kind === "assumed-role" ? `Role ${path[0]}` : kind === "root" ? "Root user" : "User";
  return [path.at(-1) ?? (kind || session.signer?.accessKey || ""), account.tenant ? `${role} of ${account.tenant}` : role];
}
