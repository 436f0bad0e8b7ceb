// The frame of the console, and which page a URL shows.
import {render, type VNode} from "preact";
import {account, may, signedIn} from "./account";
import {operatorSession} from "./api";
import {signOut} from "./aws";
import {returnFromProvider, type Person} from "./company";
import {link, reason} from "./format";
import type {Place} from "./hooks";
import {Actors} from "./pages/actors";
import {Audit} from "./pages/audit";
import {Backups} from "./pages/backups";
import {Balance} from "./pages/balance";
import {Buckets} from "./pages/buckets";
import {Caches} from "./pages/caches";
import {Classes} from "./pages/classes";
import {Damage} from "./pages/damage";
import {Events} from "./pages/events";
import {Files} from "./pages/files";
import {Jobs} from "./pages/jobs";
import {Lab} from "./pages/lab";
import {Log} from "./pages/log";
import {Nodes} from "./pages/nodes";
import {Operators} from "./pages/operators";
import {Overview} from "./pages/overview";
import {Partitions} from "./pages/partitions";
import {Pools} from "./pages/pools";
import {Regions} from "./pages/regions";
import {Replication} from "./pages/replication";
import {Requests} from "./pages/requests";
import {Sealing} from "./pages/sealing";
import {Settings} from "./pages/settings";
import {Brand, SignIn} from "./pages/sign_in";
import {EncryptionKeys} from "./pages/keys";
import {Tenants} from "./pages/tenants";
import {Usage} from "./pages/usage";
import {accessLabel, Users} from "./pages/users";
import {Dialogs} from "./parts/action";
import {Results} from "./parts/results";
import {Transfers} from "./parts/transfers";
import {Tabs, Text} from "./parts/widgets";
import {replaceSession, session, site} from "./session";

/** The page appears in the menu if `isOffered` is truthy. */
type Entry = [path: string, label: string, page: (place: Place) => VNode, isOffered: unknown];

const {ticket, signer, mayChange} = session;
const menu: Record<string, Entry[]> = site.seed ? {Simulation: [["lab", "Lab", Lab, ticket]]} : {
  Data: [
    ["buckets", "Buckets", Buckets, signer || ticket],
    ["users", accessLabel, Users, signer && accessLabel],
    ["usage", "Usage", Usage, !ticket && account.tenant && may("s3:GetStorageLensDashboard")],
  ],
  Cluster: [
    ["overview", "Overview", Overview, ticket],
    ["nodes", "Nodes", Nodes, ticket],
    ["classes", "Storage classes", Classes, ticket],
    ["damage", "Damage", Damage, ticket],
    ["backups", "Backups", Backups, ticket],
    ["files", "File service", Files, ticket],
    ["events", "Events", Events, ticket],
    ["replication", "Replication", Replication, ticket],
    ["regions", "Regions", Regions, ticket],
    ["settings", "Cluster settings", Settings, ticket],
  ],
  Customers: [
    ["tenants", "Tenants", Tenants, ticket],
    ["usage", "Usage", Usage, ticket],
  ],
  Security: [
    ["audit", "Audit log", Audit, (ticket && (mayChange || session.name)) || (signer && may("cloudtrail:LookupEvents"))],
    ["sealing", "Sealing keys", Sealing, ticket],
    ["kms", "Encryption keys", EncryptionKeys, ticket],
    ["operators", "Operators", Operators, ticket],
  ],
  Mechanisms: [
    ["partitions", "Partitions", Partitions, ticket],
    ["caches", "Caches", Caches, ticket],
    ["balance", "Balancing", Balance, ticket],
    ["pools", "Pools", Pools, ticket],
    ["requests", "Requests", Requests, ticket],
    ["jobs", "Jobs", Jobs, ticket],
    ["actors", "Actors", Actors, ticket],
    ["log", "Log", Log, mayChange],
  ],
};
const sections = Object.entries(menu).map(([name, entries]) => ({name, entries: entries.filter(one => one[3])})).filter(one => one.entries.length > 0);

/** It has one entry in the menu, and its pages are tabs. */
const folded = "Mechanisms";
let visits = 0;

function Section({name, entries, chosen}: {name: string, entries: Entry[], chosen: string}): VNode {
  if (name === folded) return <a class="folded" href={link(entries[0][0])} aria-current={entries.some(([path]) => path === chosen) && "page"}>{name}</a>;
  return <>{sections.length > 1 && <small>{name}</small>}{entries.map(([path, label]) => <a href={link(path)} aria-current={path === chosen && "page"}>{label}</a>)}</>;
}

function Frame(): VNode {
  const [wanted, query] = location.hash.slice(1).split("?"), pages = sections.flatMap(one => one.entries), [name, role] = signedIn();
  const [chosen, title, Current] = pages.find(([path]) => path === wanted) ?? pages.find(([path]) => path === "overview") ?? pages[0];
  const tabs = sections.find(one => one.name === folded && one.entries.some(([path]) => path === chosen))?.entries;
  document.title = `${title} · ${site.cluster} · Dunlin`;
  return <div class="frame">
    <aside>
      <Brand/>
      <nav>{sections.map(one => <Section {...one} chosen={chosen}/>)}</nav>
      <div class="person">
        {!site.seed && <span><b><Text of={name}/></b><small><Text of={role}/></small></span>}
        <button onClick={signOut}>Sign out</button>
      </div>
    </aside>
    <main class="stack" tabIndex={-1}>
      <Transfers/>
      {tabs && <Tabs of={Object.fromEntries(tabs.map(([path, label]) => [label, link(path)]))} chosen={title}/>}
      <Current key={String(visits)} {...Object.fromEntries(new URLSearchParams(query))}/>
    </main>
    <Dialogs/><Results/>
  </div>;
}

async function show(): Promise<void> {
  const code = /^#code=([\w-]+)/.exec(location.hash)?.[1], query = new URLSearchParams(location.search);
  let problem = session.problem ?? "", returned: Person | undefined;
  if (code || query.has("state")) {
    history.replaceState(null, "", location.pathname);
    try {
      if (code) return replaceSession(await operatorSession(code));
      returned = await returnFromProvider(query);
      if (!returned) return;
    } catch (failure) {
      problem = reason(failure);
    }
  }
  visits++;
  render(sections.length > 0 && !problem && !returned ? <Frame/> : <SignIn problem={problem} returned={returned}/>, document.getElementById("app") as HTMLElement);
  scrollTo(0, 0);
  // The keyboard goes on in the new page, and not in the rest of the menu.
  if (visits > 1) document.querySelector("main")?.focus({preventScroll: true});
}

addEventListener("hashchange", show);
void show();
