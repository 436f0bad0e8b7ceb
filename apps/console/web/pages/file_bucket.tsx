// The inside of one file bucket: its transactions, its directory graphs and its tuning.
import type {VNode} from "preact";
import {get, post} from "../api";
import {command, link} from "../format";
import {useLoaded, type Loaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Show, Table, type Tone} from "../parts/widgets";

interface GraphArray {directory: string, level: number, position: number, leaves: string[], pieces: number[]}
interface BucketReport {
  next: string,
  arrays: GraphArray[],
  transactions: {id: string, operation: string, state: string, shard: number, age_ms: number}[],
  proposals: {setting: string, value: number, reason: string}[],
  locks: {inode: string, client: string, first: string, last: string, exclusive: boolean, delegation: string}[],
}
interface View {bucket: string, after: string}

const pieceTones: Tone[] = ["accent", "other", "warn", "ok"];
const stateTones: Record<string, Tone> = {committed: "ok", aborted: "quiet"};

const useReport = (route: string, {bucket, after}: View): Loaded<BucketReport> =>
  useLoaded(() => get<BucketReport>(`/${route}/${encodeURIComponent(bucket)}/${encodeURIComponent(after)}`), 2000);
const nextPage = ({bucket}: View, show: string, after: string): VNode | "" => after ? <a href={link("files", {bucket, show, after})}>Next page</a> : "";

function Locks(view: View): VNode {
  return <Card title="Locks and delegations" actions={<small>On a client, <code>find -inum</code> finds the file of an inode.</small>}>
    <Show of={useReport("nfs-locks", view)}>{({locks, next}) => <>
      <Table rows={locks} empty={view.after || next ? "This page has no locks." : "No client holds a lock or a delegation."} columns={{
        "Inode": one => one.inode, "Bytes": one => one.delegation ? "all" : `${one.first} to ${one.last}`,
        "Type": one => one.delegation ? <Badge tone={one.delegation === "held" ? "ok" : "warn"}>read delegation, {one.delegation}</Badge> : one.exclusive ? "write" : "read",
        "Client id": one => <code>{one.client}</code>,
      }}/>
      {nextPage(view, "Locks", next)}
    </>}</Show>
  </Card>;
}

function Transactions(view: View): VNode {
  return <Card title="Open transactions, and those recovered within a day">
    <Show of={useReport("file-transactions", view)}>{({transactions, next}) => <>
      <Table rows={transactions} columns={{
        Id: one => <code>{one.id}</code>, Operation: one => one.operation, State: one => <Badge tone={stateTones[one.state] ?? "warn"}>{one.state}</Badge>,
        Shard: one => one.shard, Age: one => `${(one.age_ms / 1000).toFixed(1)} s`,
      }}/>
      {nextPage(view, "Transactions", next)}
    </>}</Show>
  </Card>;
}

/** The width stands for all hashes. The root array is on top, and the leaves are at the bottom. */
function Graph({arrays}: {arrays: GraphArray[]}): VNode {
  const box = (tone: Tone, x: number, width: number, row: number, title: string): VNode =>
    <rect class={tone} x={x + 0.5} y={row * 44} width={width - 1} height="20" rx="2"><title>{title}</title></rect>;
  return <svg class="graph" viewBox="0 0 1024 108" preserveAspectRatio="none" role="img" aria-label="arrays and leaves">
    {arrays.map(({level, position, leaves, pieces}) => {
      const step = level ? 4 : 64, start = position * 64;
      return <>{box("quiet", start, 16 * step, level, "array")}{leaves.map((leaf, index) => {
        const x = start + index * step, isArray = leaf === "0", width = isArray ? step : (leaves.lastIndexOf(leaf) - index + 1) * step;
        return (isArray || leaves[index - 1] !== leaf) && <>
          <path d={`M${x + width / 2} ${level * 44 + 20}V${isArray ? 44 : 88}`}/>
          {!isArray && box(pieceTones[pieces[index] % pieceTones.length], x, width, 2, `a leaf in part ${pieces[index] + 1} of the bucket`)}
        </>;
      })}</>;
    })}
  </svg>;
}

function Directories(view: View): VNode {
  return <Show of={useReport("file-graphs", view)}>{({arrays, next}) => <>
    {arrays.length === 0 && <Card>No directory is large enough to have split.</Card>}
    {[...new Set(arrays.map(one => one.directory))].map(inode =>
      <Card title={`Inode ${inode}`} actions={<small>Arrays are grey. Leaves have the color of their partition.</small>}>
        <Graph arrays={arrays.filter(one => one.directory === inode)}/>
      </Card>)}
    {nextPage(view, "Directories", next)}
  </>}</Show>;
}

function Tuning(view: View): VNode {
  const {bucket} = view, read = async (): Promise<Record<string, string>> => ({
    changes: (await get<BucketReport>(`/file-proposals/${encodeURIComponent(bucket)}/`)).proposals.map(one => `${one.setting} = ${one.value}`).join(", "),
  });
  return <Card title="Proposals of the optimizer" actions={<Action form="tuning.apply" label="Apply" title={`Apply the proposals for ${bucket}`} read={read}
    command={() => command("bucket", "tune", "FILE", bucket, "--apply")}
    run={async ({changes}) => changes ? post("/v1/buckets", {action: "TUNE", bucket, apply: true}) : "There was nothing to apply."}>
    {({changes}) => <p>{changes ? `This sets ${changes}.` : "There are no proposals."}</p>}
  </Action>}>
    <Show of={useReport("file-proposals", view)}>{({proposals}) => <Table rows={proposals} empty="The settings suit the measured use." columns={{
      Setting: one => one.setting, Value: one => one.value, Reason: one => one.reason,
    }}/>}</Show>
  </Card>;
}

export const bucketViews = new Map(Object.entries({Locks, Transactions, Directories, Tuning}));
