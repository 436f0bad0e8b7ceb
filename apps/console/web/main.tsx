// The frame of the console, and which page a URL shows.
import {render, type VNode} from "preact";
import {operatorSession} from "./api";
import {link, reason} from "./format";
import type {Place} from "./hooks";
import {returnFromProvider} from "./oidc";
import {Actors} from "./pages/actors";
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
import {Overview} from "./pages/overview";
import {Partitions} from "./pages/partitions";
import {Pools} from "./pages/pools";
import {Regions} from "./pages/regions";
import {Replication} from "./pages/replication";
import {Requests} from "./pages/requests";
import {Brand, SignIn} from "./pages/sign_in";
import {Tenants} from "./pages/tenants";
import {Usage} from "./pages/usage";
import {Users} from "./pages/users";
import {Transfers} from "./parts/transfers";
import {replaceSession, session, site} from "./session";

type Entry = [path: string, label: string, page: (place: Place) => VNode];

const only = (condition: unknown, ...entries: Entry[]): Entry[] => condition ? entries : [];
const sections = Object.entries(site.seed ? {Simulation: only(session.ticket, ["lab", "Lab", Lab])} : {
  Cluster: only(session.ticket, ["overview", "Overview", Overview], ["nodes", "Nodes", Nodes], ["pools", "Pools", Pools], ["partitions", "Partitions", Partitions],
    ["classes", "Storage classes", Classes], ["damage", "Damage", Damage], ["events", "Events", Events], ["caches", "Caches", Caches],
    ["balance", "Balancing", Balance], ["files", "File service", Files], ["regions", "Regions", Regions], ["replication", "Replication", Replication]),
  Customers: only(session.ticket, ["tenants", "Tenants", Tenants], ["usage", "Usage", Usage]),
  Inspect: only(session.ticket, ["requests", "Requests", Requests], ["jobs", "Jobs", Jobs], ["actors", "Actors", Actors],
    ...only(session.mayChange, ["log", "Log", Log])),
  Data: only(session.signer, ["buckets", "Buckets", Buckets], ["users", "Access", Users]),
}).filter(([, entries]) => entries.length > 0);

function Frame(): VNode {
  const [wanted, query] = location.hash.slice(1).split("?"), pages = sections.flatMap(([, entries]) => entries);
  const [chosen, title, Current] = pages.find(([path]) => path === wanted) ?? pages[0];
  document.title = `${title} · ${site.cluster} · Dunlin`;
  return <div class="frame">
    <aside>
      <Brand/>
      <nav>{sections.map(([name, entries]) =>
        <><small>{name}</small>{entries.map(([path, label]) => <a href={link(path)} aria-current={path === chosen && "page"}>{label}</a>)}</>)}</nav>
      <button onClick={() => { history.replaceState(null, "", location.pathname); replaceSession({}); }}>Sign out</button>
    </aside>
    <main class="stack"><Transfers/><Current key={location.hash} {...Object.fromEntries(new URLSearchParams(query))}/></main>
  </div>;
}

async function show(): Promise<void> {
  const code = /^#code=([\w-]+)/.exec(location.hash)?.[1], query = new URLSearchParams(location.search);
  let problem = "";
  if (code || query.has("state")) {
    history.replaceState(null, "", location.pathname);
    try {
      return replaceSession(code ? await operatorSession(code) : {signer: await returnFromProvider(query)});
    } catch (failure) {
      problem = reason(failure);
    }
  }
  render(sections.length > 0 && !problem ? <Frame/> : <SignIn problem={problem}/>, document.getElementById("app") as HTMLElement);
  scrollTo(0, 0);
}

addEventListener("hashchange", show);
void show();
