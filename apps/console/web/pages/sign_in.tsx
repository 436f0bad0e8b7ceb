import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {operatorSession} from "../api";
import {iam} from "../aws";
import {enter, leaveForProvider, signInWithPassword, type Person} from "../company";
import {visible} from "../format";
import {Form} from "../parts/form";
import {Card, Notice} from "../parts/widgets";
import {replaceSession, site, takesSecrets} from "../session";
import {signerFor, type Fields} from "../signing";

async function withKeys({access, secret}: Fields): Promise<void> {
  const signer = signerFor(access.trim(), secret.trim());
  await iam("GetCallerIdentity", {Version: "2011-06-15"}, {service: "sts", signer});
  replaceSession({signer});
}

/** It stands in place of a form, so that the browser never sends the secret. */
const NeedsTls = ({secret}: {secret: string}): VNode => <p class="muted">
  {secret} must not cross the network over plain HTTP. Use HTTPS or an SSH tunnel. If TLS ends at a proxy, list it in <code>s3.trusted_proxies</code>.
</p>;

export const Brand = (): VNode => <div class="brand"><img src="icon.svg" alt=""/><span><b>Dunlin</b><small>{site.cluster} · {site.region}</small></span></div>;

function RoleChoice({person}: {person: Person}): VNode {
  return <main class="stack entrance">
    <Brand/>
    <Card title="Choose a role">
      <Form form="sign_in.role" label="Use this role" fields={{role: {label: `Roles of ${visible(person.name)}`, choices: person.roles}}} run={({role}) => enter(person, role)}/>
    </Card>
  </main>;
}

/** `returned` has come back from a provider, and has several roles. */
export function SignIn({problem, returned}: {problem: string, returned?: Person}): VNode {
  const [person, setPerson] = useState(returned);
  if (person) return <RoleChoice person={person}/>;
  return <main class="stack entrance">
    <Brand/>
    {problem && <Notice tone="bad">{problem}</Notice>}
    {!isSecureContext && <p class="muted">This connection is not encrypted. Use it only in a network that you trust.</p>}
    {site.providers?.map(one => <Card title={`Use your account at ${new URL(one.issuer).hostname}`}>
      <Form form="sign_in.provider" label="Continue" fields={one.hasGrants ? {} : {role: {label: "Role", value: one.role}}}
        run={({role = one.role}) => leaveForProvider({...one, role: role.trim()})}/>
    </Card>)}
    {site.directory && <Card title="Use your company account">
      {takesSecrets ? <Form form="sign_in.password" label="Sign in with password" fields={{user: {label: "User name"}, password: {label: "Password", secret: true}}}
        run={async ({user, password}) => setPerson(await signInWithPassword(user.trim(), password))}/> : <NeedsTls secret="A password"/>}
    </Card>}
    {site.seed ? <p>Open the link that <code>dunlin console</code> has printed.</p> : <Card title="Use your buckets">
      <Form form="sign_in.keys" label="Sign in" fields={{access: {label: "Access key"}, secret: {label: "Secret key", secret: true}}} run={withKeys}>
        <p class="muted">These are the keys of your S3 client, which your administrator gives you. On a node, <code>dunlin env</code> prints those of the root user.</p>
      </Form>
    </Card>}
    {site.operators && <Card title="Operate the cluster">
      {takesSecrets ? <Form form="sign_in.token" label="Sign in as operator" fields={{token: {label: "Personal token, admin token or reading token", secret: true}}}
        run={async ({token}) => replaceSession(await operatorSession(token.trim()))}>
        <p class="muted">Open the link that <code>dunlin console</code> prints, or paste a token.</p>
      </Form> : <><p>Open the link that <code>dunlin console</code> prints.</p><NeedsTls secret="A token"/></>}
    </Card>}
  </main>;
}
