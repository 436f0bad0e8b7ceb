import type {VNode} from "preact";
import {operatorSession} from "../api";
import {iam} from "../aws";
import {leaveForProvider} from "../oidc";
import {Form} from "../parts/action";
import {Card, Notice} from "../parts/widgets";
import {replaceSession, site} from "../session";
import {signerFor, type Fields} from "../signing";

async function withKeys({access, secret}: Fields): Promise<void> {
  const signer = signerFor(access.trim(), secret.trim());
  await iam("GetCallerIdentity", {Version: "2011-06-15"}, {service: "sts", signer});
  replaceSession({signer});
}

export const Brand = (): VNode => <div class="brand"><img src="icon.svg" alt=""/><span><b>Dunlin</b><small>{site.cluster} · {site.region}</small></span></div>;

export function SignIn({problem}: {problem: string}): VNode {
  return <main class="stack entrance">
    <Brand/>
    {problem && <Notice tone="bad">{problem}</Notice>}
    {!isSecureContext && <p class="muted">This connection is not encrypted. Use it only in a network that you trust.</p>}
    {site.providers?.map(one => <Card title={`Use your account at ${new URL(one.issuer).hostname}`}>
      <Form label="Continue" fields={{role: {label: "Role", value: one.role}}} run={({role}) => leaveForProvider({...one, role: role.trim()})}/>
    </Card>)}
    {site.seed ? <p>Open the link that <code>dunlin console</code> has printed.</p> : <Card title="Use your buckets">
      <Form label="Sign in" fields={{access: {label: "Access key"}, secret: {label: "Secret key", secret: true}}} run={withKeys}/>
    </Card>}
    {site.operators && <Card title="Operate the cluster">
      <Form label="Sign in as operator" fields={{token: {label: "Admin token or reading token", secret: true}}}
        run={async ({token}) => replaceSession(await operatorSession(token.trim()))}>
        <p class="muted">Open the link that <code>dunlin console</code> prints, or paste a token.</p>
      </Form>
    </Card>}
  </main>;
}
