// What tenants have used in this region, summed for each bucket.
import type {VNode} from "preact";
import {get} from "../api";
import {bytes, count, link, sum} from "../format";
import {type Place, useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Card, Notice, Page, Show, Table} from "../parts/widgets";

const amounts = ["requests", "bytes_in", "bytes_out", "byte_hours", "cost_micros"] as const;
type Line = Record<"account" | "tenant" | "bucket" | "plan", string> & Record<typeof amounts[number], number>;
interface Report {lines: Line[], csv: string, missing: string[], crashes: string[], next: string}

const linesMax = 100_000;
const money = (micros: number): string => (micros / 1e6).toFixed(6);

async function load(words: string[]): Promise<Report> {
  const path = `/usage/${words.map(one => encodeURIComponent(one || "-")).join("/")}/`, all = await get<Report>(path);
  while (all.next) {
    if (all.lines.length > linesMax) throw new Error("The report is too long for the console. Choose one tenant or fewer days, or run dunlin usage.");
    const page = await get<Report>(path + all.next);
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

export function Usage({tenant = "", from = "", to = ""}: Place): VNode {
  const day = {optional: true, hint: "YYYY-MM-DD"};
  const fields = {tenant: {label: "Tenant", value: tenant, optional: true}, from: {label: "First day", value: from, ...day}, to: {label: "Last day", value: to, ...day}};
  return <Page title="Usage" actions={<Action label="Choose" fields={fields} run={values => Promise.resolve(location.assign(link("usage", values)))}/>}>
    <Show of={useLoaded(() => load([tenant, from, to]))}>{({lines, csv, missing, crashes}) => <>
      {missing.map(one => <Notice tone="bad">The report is incomplete: {one}.</Notice>)}
      {crashes.map(one => <Notice tone="warn">Up to a minute of requests may be unrecorded, because {one}.</Notice>)}
      <Card title={`From ${from || "the first of the month"} to ${to || "today"}: ${money(sum(lines.map(one => one.cost_micros)))}`} actions={<>
        <button onClick={() => save("usage.csv", csv)}>Save CSV</button>
        <button onClick={() => save("usage.json", JSON.stringify({lines, missing, crashes}))}>Save JSON</button>
      </>}>
        <Table rows={byBucket(lines)} empty="Nothing was recorded on these days." columns={{
          "Tenant": one => one.tenant || one.account,
          "Bucket": one => one.bucket || "–",
          "Priced by": one => one.plan,
          "Requests": one => count(one.requests),
          "Received": one => bytes(one.bytes_in),
          "Sent": one => bytes(one.bytes_out),
          "GiB-hours": one => (one.byte_hours / 2 ** 30).toFixed(3),
          "Cost": one => money(one.cost_micros),
        }}/>
      </Card>
    </>}</Show>
  </Page>;
}
