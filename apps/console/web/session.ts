// Who is signed in. The session belongs to this tab, and there are no cookies.

/** `secret` is derived from the user's secret and from `token`, and works only during this session. The temporary keys of a role have `ends`.
 * With `byNode`, the node signs for an operator. */
export interface Signer {accessKey: string, secret?: string, token?: string, ends?: number, byNode?: boolean}
export interface Provider {issuer: string, client: string, role: string, hasGrants: boolean}
/** `problem` is for the sign-in page. */
export interface Session {problem?: string, ticket?: string, name?: string, mayChange?: boolean, signer?: Signer | null}
/** The lab has only `cluster`, `region` and `seed`. */
interface Site {
  cluster: string, node: string, region: string, s3: string, operators: boolean, gates: boolean, providers?: Provider[], directory?: boolean, seed?: string,
  takesSecrets?: boolean,
}

export const site: Site = await (await fetch("site")).json();
export const session: Session = JSON.parse(sessionStorage.getItem("session") ?? "{}");

/** Whether a token or a password may travel on this connection. Only the browser sees a proxy that adds no header. */
export const takesSecrets = isSecureContext && site.takesSecrets;

/** The reload drops all that the former session has loaded. */
export function replaceSession(next: Session): void {
  sessionStorage.removeItem("account");
  sessionStorage.setItem("session", JSON.stringify(next));
  location.reload();
}
