// What tenants have used in this region, summed for each bucket.
import type {VNode} from "preact";
import {get} from "../api";
import {callJson} from "../aws";
import {bytes, count, sum} from "../format";
import {type Place, useLoaded} from "../hooks";
import {Filters} from "../parts/filters";
import {Card, Figure, Notice, Page, Show, Table} from "../parts/widgets";
import {session} from "../session";

const amounts = ["requests", "bytes_in", "bytes_out", "byte_hours", "cost_micros"] as const;
type Line = Record<"account" | "tenant" | "bucket" | "plan", string> & Record<typeof amounts[number], number>;
type Limits = Record<"used_bytes" | "space_bytes" | "requests_per_second" | "bytes_per_second", number>;
/** Only an operator's report has `crashes`, and only a tenant's own has the limits. */
interface Report extends Partial<Limits> {lines: Line[], csv: string, missing: string[], crashes?: string[], next: string}

const linesMax = 100_000;
const money = (micros: number): string => micros === 0 ? "0" : (micros / 1e6).toFixed(6);

async function load(tenant: string, from: string, to: string): Promise<Report> {
  const pageAt = (after: string): Promise<Report> => !session.ticket ? callJson("/", {"dunlin-usage": "", from, to, after})
    : get(`/usage/${[tenant, from, to].map(one => encodeURIComponent(one || "-")).join("/")}/${after}`);
  const all = await pageAt("");
  while (all.next) {
    if (all.lines.length > linesMax) throw new Error("The report is too long for the console. Choose one tenant or fewer days, or run dunlin usage.");
    const page = await pageAt(all.next);
    all.lines.push(...page.lines);
    all.csv += page.csv;
    all.next = page.next;
  }
  return all;
}

function byBucket(lines: Line[]): Line[] {
  const sums = new Map<string, Line>();
  for (const line of lines) {
    const key = `${line.account} ${line.bucket} ${line.plan}`, known = sums.get(key);
    if (known) for (const name of amounts) known[name] += line[name]; else sums.set(key, {...line});
  }
  return [...sums.values()].sort((a, b) => a.tenant.localeCompare(b.tenant) || a.bucket.localeCompare(b.bucket));
}

function save(name: string, text: string): void {
  const href = URL.createObjectURL(new Blob([text]));
  Object.assign(document.createElement("a"), {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

const OwnLimits = ({used_bytes = 0, space_bytes, requests_per_second, bytes_per_second}: Partial<Limits>): VNode => <div class="figures">
  <Figure name="Space" value={bytes(used_bytes)} tone={space_bytes && used_bytes >= space_bytes ? "bad" : undefined}
    note={space_bytes ? `of ${bytes(space_bytes)}, as last measured` : "as last measured; there is no limit"}/>
  <Figure name="Request limit" value={requests_per_second ? `${count(requests_per_second)}/s` : "None"}/>
  <Figure name="Bandwidth limit" value={bytes_per_second ? `${bytes(bytes_per_second)}/s` : "None"}/>
</div>;

export function Usage({tenant = "", from = "", to = ""}: Place): VNode {
  return <Page title="Usage">
    <Filters page="usage" place={{tenant, from, to}}
      fields={{...session.ticket && {tenant: {label: "Tenant"}}, from: {label: "First day", type: "date"}, to: {label: "Last day", type: "date"}}}/>
    <Show of={useLoaded(() => load(tenant, from, to))}>{({lines, csv, missing, crashes = [], ...limits}) => <>
      {!session.ticket && <OwnLimits {...limits}/>}
      {missing.map(one => <Notice tone="bad">The report is incomplete: {one}.</Notice>)}
      {crashes.map(one => <Notice tone="warn">Up to a minute of requests may be unrecorded, because {one}.</Notice>)}
      <Card title={`From ${from || "the first of the month"} to ${to || "today"}`} actions={<>
        <span>Total cost: <b>{money(sum(lines.map(one => one.cost_micros)))}</b></span>
        <button onClick={() => save("usage.csv", csv)}>Save CSV</button>
        <button onClick={() => save("usage.json", JSON.stringify({lines, missing, crashes}))}>Save JSON</button>
      </>}>
        <Table rows={byBucket(lines)} empty="Nothing was recorded on these days." columns={{
          ...session.ticket && {"Tenant": (one: Line) => one.tenant || one.account},
          "Bucket": one => one.bucket || "–",
          "Priced by": one => one.plan,
          "Requests": one => count(one.requests),
          "Received": one => bytes(one.bytes_in),
          "Sent": one => bytes(one.bytes_out),
          "GiB-hours": one => (one.byte_hours / 2 ** 30).toFixed(3),
          "Cost": one => money(one.cost_micros),
        }}/>
        {!session.ticket && <small>The requests of the last minute may not be counted yet.</small>}
      </Card>
    </>}</Show>
  </Page>;
}
