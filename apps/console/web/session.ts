// Who is signed in. The session belongs to this tab, and there are no cookies.

/** `days` has the first signing key of Signature Version 4 for each date. The secret itself is not kept. Temporary keys have `token` and `ends`.
 * With `byNode`, the node signs for an operator, and `days` is empty. */
export interface Signer {accessKey: string, days: Record<string, string>, token?: string, ends?: number, byNode?: boolean}
export interface Provider {issuer: string, client: string, role: string, hasGrants: boolean}
export interface Session {ticket?: string, name?: string, mayChange?: boolean, signer?: Signer | null}
/** The lab has only `cluster`, `region` and `seed`. */
interface Site {cluster: string, node: string, region: string, s3: string, operators: boolean, gates: boolean, providers?: Provider[], directory?: boolean, seed?: string}

export const site: Site = await (await fetch("site")).json();
export const session: Session = JSON.parse(sessionStorage.getItem("session") ?? "{}");

/** The reload drops all that the former session has loaded. */
export function replaceSession(next: Session): void {
  sessionStorage.setItem("session", JSON.stringify(next));
  location.reload();
}
