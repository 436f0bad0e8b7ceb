// The schedule of backups, and its last results.
import type {VNode} from "preact";
import {get, post} from "../api";
import {tableForm} from "../cluster_settings";
import {bytes, command, count, duration, moment} from "../format";
import {useLoaded} from "../hooks";
import {bytesIn, exactSize} from "../inputs";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Card, Figure, Notice, Page, Show, Table, Text} from "../parts/widgets";
import type {Fields} from "../signing";

interface Backup {taken_ms: number, node: string, versions: number, bytes: number, new_bytes: number}
interface State {node: string, begun_ms: number, lease: object | null, request: object | null, error: string, written: Backup | null, verified: Backup | null}
interface Report {to: string, every_ms: number, keep_ms: number, state: State | null, next_ms: number, trouble: string}

const fields: Record<string, Field> = {
  to: {label: "Archive", optional: true, hint: "none", help: "Give https://HOST/BUCKET/PREFIX, or a folder that all access nodes share."},
  every: {label: "Take a backup every", hint: "6h"},
  keep: {label: "Keep each backup for", hint: "30d", help: "With 0s, all are kept."},
  per_second: {label: "Bytes per second, at most", hint: "100MiB", clean: text => exactSize(bytesIn(text)).replace(" ", "")},
  key_file: {label: "File with the archive's key, on the nodes", optional: true, help: "An archive in a store needs it. Keep a copy outside the cluster."},
  credentials_file: {label: "File with the store's keys, on the nodes", optional: true},
};

function Consequences(values: Fields): VNode {
  const before: Fields = JSON.parse(values.stored);
  return <>
    {before.to && !values.to && <Notice tone="warn">The cluster then takes no more backups by itself. The archive stays.</Notice>}
    {values.to && values.to !== before.to && <p>The first backup begins at once. Only its result on this page shows whether the nodes can use the archive.</p>}
    {values.keep !== before.keep && /[1-9]/.test(values.keep) &&
      <Notice tone="warn">The next run removes the scheduled backups that are older than <Text of={values.keep}/>, for good.</Notice>}
  </>;
}

function Schedule({of: {to, every_ms, keep_ms, state, next_ms, trouble}}: {of: Report}): VNode {
  const problem = trouble || state?.error, verified = state?.verified, kinds = {"Last written": state?.written, "Last verified": verified};
  return <>
    {problem && <Notice tone="bad"><Text of={problem}/></Notice>}
    <div class="figures">
      <Figure name="Last verified backup" value={verified ? duration(Math.max(0, Date.now() - verified.taken_ms)) : "None"} note={verified ? "ago" : "so far"}
        tone={problem ? "bad" : verified ? undefined : "warn"}/>
      <Figure name="Next backup" value={state?.lease ? "Running" : state?.request || !next_ms ? "Starting" : `In ${duration(Math.max(1000, next_ms - Date.now()))}`}
        note={state?.lease ? `on ${state.node}, since ${moment(state.begun_ms)}` : next_ms && !state?.request ? moment(next_ms) : ""}/>
      <Figure name="Every" value={duration(every_ms)}/>
      <Figure name="Kept for" value={keep_ms ? duration(keep_ms) : "No limit"}/>
    </div>
    <Card title={<>Archive <Text of={to}/></>}>
      <Table rows={Object.entries(kinds).flatMap(([kind, one]) => one ? [{kind, ...one}] : [])} empty="No backup has been written there yet." columns={{
        "Backup": one => one.kind, "Taken": one => moment(one.taken_ms), "By": one => one.node, "Versions": one => count(one.versions),
        "Size": one => bytes(one.bytes), "New data": one => bytes(one.new_bytes),
      }}/>
      <small><code>dunlin backup list</code> shows all backups, and <code>dunlin restore</code> brings one back.</small>
    </Card>
  </>;
}

export function Backups(): VNode {
  const loaded = useLoaded(() => get<Report>("/v1/backups"), 2000), to = loaded.data?.to;
  return <Page title="Backups" actions={<>
    {to && <Action form="backup.run" label="Back up now" title={`Back up the cluster to ${to}`} command={() => command("backup", "run", "FILE")}
      run={() => post("/v1/backups", {run: true}).then(() => "The backup is ordered. This page shows its result.")}/>}
    <Action form="backup.edit" label="Edit schedule" title="Edit the schedule of backups" primary={!to} fields={fields}
      {...tableForm("backup", Object.keys(fields), {required: "to"})}>
      {Consequences}
    </Action>
  </>}>
    <Show of={loaded}>{report => report.to ? <Schedule of={report}/> : <Notice tone="warn">The cluster takes no backups by itself.</Notice>}</Show>
  </Page>;
}
