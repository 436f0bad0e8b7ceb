// Sign-in by OpenID Connect: the code flow with PKCE, and then AssumeRoleWithWebIdentity.
import * as oauth from "oauth4webapi";
import {assumeRole, text} from "./aws";
import type {Provider, Signer} from "./session";
import {signerFor} from "./signing";

interface Attempt extends Provider {state: string, nonce: string, verifier: string}

const returnUrl = location.origin + location.pathname;
/** The topology file allows plain HTTP only on loopback. */
const limits = (issuer: string): oauth.HttpRequestOptions<"GET" | "POST", unknown> =>
  ({signal: AbortSignal.timeout(10_000), [oauth.allowInsecureRequests]: issuer.startsWith("http:")});

async function discover(issuer: string): Promise<oauth.AuthorizationServer> {
  const answer = await oauth.discoveryRequest(new URL(issuer), limits(issuer))
    .catch(() => { throw new Error(`The provider ${issuer} does not answer, or does not allow calls from ${location.origin}.`); });
  return oauth.processDiscoveryResponse(new URL(issuer), answer);
}

export async function leaveForProvider(provider: Provider): Promise<void> {
  if (!isSecureContext) throw new Error("A sign-in with a provider needs HTTPS. Use an access key.");
  const target = new URL((await discover(provider.issuer)).authorization_endpoint ?? "");
  if (target.protocol !== new URL(provider.issuer).protocol) throw new Error("The provider's sign-in page has another scheme than its issuer.");
  const attempt: Attempt = {...provider, state: oauth.generateRandomState(), nonce: oauth.generateRandomNonce(), verifier: oauth.generateRandomCodeVerifier()};
  const query = {
    response_type: "code", scope: "openid profile email", client_id: provider.client, redirect_uri: returnUrl, state: attempt.state, nonce: attempt.nonce,
    code_challenge: await oauth.calculatePKCECodeChallenge(attempt.verifier), code_challenge_method: "S256",
  };
  for (const [name, value] of Object.entries(query)) target.searchParams.set(name, value);
  sessionStorage.setItem("attempt", JSON.stringify(attempt));
  location.assign(target);
}

export async function returnFromProvider(query: URLSearchParams): Promise<Signer> {
  const attempt: Attempt | null = JSON.parse(sessionStorage.getItem("attempt") ?? "null");
  sessionStorage.removeItem("attempt");
  if (attempt?.state !== query.get("state")) throw new Error("This tab has not begun that sign-in. Sign in again.");
  if (query.has("error")) throw new Error(`The provider has refused the sign-in: ${query.get("error_description") ?? query.get("error")}`);
  const server = await discover(attempt.issuer), client = {client_id: attempt.client};
  const code = oauth.validateAuthResponse(server, client, query, attempt.state);
  const answer = await oauth.authorizationCodeGrantRequest(server, client, oauth.None(), code, returnUrl, attempt.verifier, limits(attempt.issuer));
  const tokens = await oauth.processAuthorizationCodeResponse(server, client, answer, {expectedNonce: attempt.nonce, requireIdToken: true});
  const claims = oauth.getValidatedIdTokenClaims(tokens);
  const name = String(claims?.email ?? claims?.sub).replace(/[^\w+=,.@-]/g, "-").slice(0, 64).padEnd(2, "-");
  const keys = await assumeRole(attempt.role, name, tokens.id_token ?? "");
  return {...signerFor(text(keys, "AccessKeyId"), text(keys, "SecretAccessKey")), token: text(keys, "SessionToken"), ends: Date.parse(text(keys, "Expiration"))};
}
