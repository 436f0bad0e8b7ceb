// The quotas of a file bucket's directories.
import type {VNode} from "preact";
import {asCommand, giveOrder, mayOrder, readFiles, type FileView, type Large} from "../file_orders";
import {bytes, count} from "../format";
import {useLoaded} from "../hooks";
import {directoryPath} from "../inputs";
import {Action} from "../parts/action";
import type {Run} from "../parts/form";
import {quotaFields, quotaLimits, quotaOptions, quotaValues} from "../parts/quota";
import {Badge, Card, Meter, Show, Table, Text} from "../parts/widgets";
import type {Fields} from "../signing";

interface Quota {directory: string, limits: {bytes?: Large | null, objects?: Large | null}, bytes: Large, objects: Large, counting: boolean}
interface Report {quotas: Quota[], next: string}

const limitFields = quotaFields("Files and directories");

async function findQuota(bucket: string, directory: string, after = ""): Promise<Quota | undefined> {
  const {quotas, next} = await readFiles<Report>("quotas", bucket, after);
  return quotas.find(one => directoryPath(one.directory) === directoryPath(directory)) ?? (next ? findQuota(bucket, directory, next) : undefined);
}

function Use({used, limit, text}: {used: Large, limit?: Large | null, text: (number: number) => string}): VNode {
  if (limit === undefined || limit === null) return <>{text(Number(used))}</>;
  const part = Number(limit) > 0 ? Number(used) / Number(limit) : 1;
  return <div class="space"><Meter value={part} tone={part >= 1 ? "bad" : part >= 0.9 ? "warn" : "accent"}/>{text(Number(used))} of {text(Number(limit))}</div>;
}

export function QuotasView(view: FileView): VNode {
  const bucket = view.bucket.name, maySet = mayOrder("files:PutDirectoryQuota", view);
  const setting = {
    command: asCommand(values => ["admin", "quota", "set", "FILE", bucket, "--directory", values.directory, ...quotaOptions(values)]),
    run: (values: Fields, {before}: Run) => giveOrder("SET_QUOTA", bucket, {directory: values.directory, limits: quotaLimits(values, before)}),
  };
  const read = async (directory: string): Promise<Fields> => {
    const now = await findQuota(bucket, directory);
    if (!now) throw new Error("Somebody has removed this quota.");
    return {directory, ...quotaValues(now.limits.bytes, now.limits.objects)};
  };
  const loaded = useLoaded(() => readFiles<Report>("quotas", bucket, view.after));
  return <Card title="Quotas of directories" actions={maySet && <Action form="directory_quota.add" label="Add quota" title={`Add a quota to a directory of ${bucket}`} primary
    fields={{directory: {label: "Directory", hint: "projects/alpha", clean: directoryPath}, ...limitFields}} {...setting}
    conflict={async ({directory}) => await findQuota(bucket, directory) && `The quota of ${directory} exists already.`}/>}>
    <Show of={loaded}>{({quotas, next}) => <>
      <Table rows={quotas.toSorted((one, other) => one.directory.localeCompare(other.directory))} id={one => one.directory} empty="No directory has a quota." columns={{
        "Directory": one => <><Text of={one.directory}/> {one.counting && <Badge tone="warn">being counted</Badge>}</>,
        "Size": one => <Use used={one.bytes} limit={one.limits.bytes} text={bytes}/>,
        "Files and directories": one => <Use used={one.objects} limit={one.limits.objects} text={count}/>,
        "": ({directory}) => <div class="row">
          {maySet && <Action form="directory_quota.edit" label="Edit" title={`Edit the quota of ${directory}`} fields={limitFields} read={() => read(directory)} {...setting}/>}
          {mayOrder("files:DeleteDirectoryQuota", view) && <Action form="directory_quota.remove" label="Remove" danger title={`Remove the quota of ${directory}`}
            read={() => read(directory)} command={asCommand(() => ["admin", "quota", "reset", "FILE", bucket, "--directory", directory])}
            run={() => giveOrder("RESET_QUOTA", bucket, {directory})}><p>The directory then has no limit of its own.</p></Action>}
        </div>,
      }}/>
      {next && <a href={view.pageAfter(next)}>Next page</a>}
    </>}</Show>
  </Card>;
}
