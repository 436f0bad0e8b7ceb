// The snapshots of a file bucket, and their schedules.
import type {VNode} from "preact";
import {asCommand, giveOrder, mayOrder, readFiles, type FileView, type Large} from "../file_orders";
import {bytes, count, link, moment, plural} from "../format";
import {useLoaded, useOnce} from "../hooks";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Card, Notice, Show, Table} from "../parts/widgets";
import {session} from "../session";
import type {Fields} from "../signing";

interface Snapshot {name: string, taken_ms: Large, expires_ms: Large, schedule: string, bytes: Large, objects: Large, held_bytes: Large}
interface Schedule {name: string, every_s: number, keep: number}
interface Report {snapshots: Snapshot[], schedules: Schedule[], snapshot_bytes: Large, frees_snapshots: boolean}
interface Part {bucket: string, report: Report, may: (action: string) => boolean}

const secondsOf: Record<string, number> = {day: 86_400, hour: 3600, minute: 60, second: 1};
const timeText = (ms: Large): string => moment(Number(ms));
const readReport = (bucket: string): Promise<Report> => readFiles("snapshots", bucket);
const nameHelp = "Use letters, digits, dots, hyphens and underscores.";

/** Returns the period in its largest whole unit. */
function periodOf({every_s}: Schedule): {every: string, unit: string} {
  const unit = Object.keys(secondsOf).find(one => every_s % secondsOf[one] === 0) ?? "second";
  return {every: String(every_s / secondsOf[unit]), unit};
}

/** An operator can open only the snapshots of the default account. */
function Snapshots({bucket, report, may, isOwn}: Part & {isOwn: boolean}): VNode {
  const fields = {name: {label: "Name", hint: "empty for the time", optional: true, help: nameHelp},
    days: {label: "Days to keep it", hint: "empty until it is deleted", least: 1, most: 36_500, optional: true}};
  return <Card title="Snapshots" actions={may("files:CreateSnapshot") && <Action form="snapshot.create" label="Take snapshot" title={`Take a snapshot of ${bucket}`} primary
    fields={fields} conflict={async ({name}) => (await readReport(bucket)).snapshots.some(one => one.name === name) && `The snapshot ${name} exists already.`}
    command={asCommand(({name, days}) => ["snapshot", "create", "FILE", bucket, ...name ? [name] : [], ...days ? ["--keep-for", `${days}d`] : []])}
    run={({name, days}) => giveOrder("CREATE_SNAPSHOT", bucket, {snapshot: name, keep_s: Number(days) * secondsOf.day})}/>}>
    <Table rows={report.snapshots.toReversed()} id={one => one.name} empty="The bucket has no snapshots." columns={{
      "Name": ({name}) => session.ticket && !isOwn ? name : <a href={link("buckets", {bucket, prefix: `.snapshot/${name}/`})}>{name}</a>,
      "Taken": one => timeText(one.taken_ms),
      "Size": one => bytes(Number(one.bytes)),
      "Entries": one => count(Number(one.objects)),
      "Holds": one => bytes(Number(one.held_bytes)),
      "Ends": one => report.schedules.some(({name}) => name === one.schedule) ? `by the schedule ${one.schedule}` : Number(one.expires_ms) ? timeText(one.expires_ms) : "never",
      "": ({name}) => may("files:DeleteSnapshot") && <Action form="snapshot.delete" label="Delete" danger title={`Delete the snapshot ${name} of ${bucket}`}
        command={asCommand(() => ["snapshot", "delete", "FILE", bucket, name])} run={() => giveOrder("DELETE_SNAPSHOT", bucket, {snapshot: name})}>
        <p>The files and former contents that only this snapshot has are lost for good.</p>
      </Action>,
    }}/>
    {report.snapshots.length > 0 && <small>A snapshot holds the contents that no later snapshot has, nor the live tree. Together they hold {bytes(Number(report.snapshot_bytes))}.
      On a client, each directory has its snapshots under <code>.snapshot</code>.</small>}
    {report.frees_snapshots && <small>The space of deleted snapshots is still being freed.</small>}
  </Card>;
}

/** A new schedule takes over the snapshots of a removed one with its name. */
function Pruned({bucket, name, keep}: {bucket: string, name: string, keep: string}): VNode {
  const {data, error} = useOnce(() => readReport(bucket)), lost = (data?.snapshots.filter(one => one.schedule === name).length ?? 0) - Number(keep);
  return <div aria-busy={!data && !error || undefined}>{name && keep && lost > 0 && <Notice tone="warn">This deletes the oldest {plural(lost, "snapshot")} of {name}, for good.</Notice>}</div>;
}

function Schedules({bucket, report, may}: Part): VNode {
  const period: Record<string, Field> = {
    every: {label: "Take one every", least: 1, most: 36_500, value: "1"}, unit: {label: "Unit", choices: {hour: "hours", day: "days", minute: "minutes", second: "seconds"}},
    keep: {label: "Keep the newest", least: 1},
  };
  const scheduling = {
    children: ({name, keep}: Fields) => <Pruned bucket={bucket} name={name} keep={keep}/>,
    command: asCommand(({name, every, unit, keep}) => ["snapshot", "schedule", "FILE", bucket, name, "--every", `${Number(every) * secondsOf[unit]}s`, "--keep", keep]),
    run: ({name, every, unit, keep}: Fields) => giveOrder("SCHEDULE_SNAPSHOTS", bucket, {schedule: {name, every_s: Number(every) * secondsOf[unit], keep: Number(keep)}}),
  };
  const find = async (name: string): Promise<Schedule | undefined> => (await readReport(bucket)).schedules.find(one => one.name === name);
  const read = async (name: string): Promise<Fields> => {
    const now = await find(name);
    if (!now) throw new Error("Somebody has removed this schedule.");
    return {name, ...periodOf(now), keep: String(now.keep)};
  };
  const mayChange = may("files:PutSnapshotSchedule");
  return <Card title="Schedules" actions={mayChange && <Action form="schedule.add" label="Add schedule" title={`Add a schedule of snapshots to ${bucket}`} {...scheduling}
    fields={{name: {label: "Name", hint: "hourly", help: nameHelp}, ...period}} conflict={async ({name}) => await find(name) && `The schedule ${name} exists already.`}/>}>
    <Table rows={report.schedules} id={one => one.name} empty="No schedule takes snapshots." columns={{
      "Name": one => one.name,
      "Every": one => plural(Number(periodOf(one).every), periodOf(one).unit),
      "Keeps": one => plural(one.keep, "snapshot"),
      "": one => mayChange && <div class="row">
        <Action form="schedule.edit" label="Edit" title={`Edit the schedule ${one.name}`} fields={period} read={() => read(one.name)} {...scheduling}/>
        <Action form="schedule.remove" label="Remove" danger title={`Remove the schedule ${one.name}`} read={() => read(one.name)}
          command={asCommand(() => ["snapshot", "schedule", "FILE", bucket, one.name, "--remove"])}
          run={() => giveOrder("SCHEDULE_SNAPSHOTS", bucket, {schedule: {name: one.name}})}><p>Its snapshots stay.</p></Action>
      </div>,
    }}/>
  </Card>;
}

export function SnapshotsView(view: FileView): VNode {
  const bucket = view.bucket.name, may = (action: string): boolean => mayOrder(action, view) && view.limits?.snapshots !== 0;
  // A customer's requests are billed, so only an operator's page polls.
  return <Show of={useLoaded(() => readReport(bucket), session.ticket ? 10_000 : undefined)}>{report => <>
    <Snapshots bucket={bucket} report={report} may={may} isOwn={!!session.signer && /^0*$/.test(view.bucket.account)}/>
    <Schedules bucket={bucket} report={report} may={may}/>
  </>}</Show>;
}
