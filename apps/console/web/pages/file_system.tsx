// The views of a file bucket that operators and customers share, and a customer's way to create one.
import type {VNode} from "preact";
import {may} from "../account";
import {callJson} from "../aws";
import {describe, giveOrder, type FileLimits, type FileView} from "../file_orders";
import {link} from "../format";
import {useLoaded} from "../hooks";
import {listOfWords, networks} from "../inputs";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Show} from "../parts/widgets";
import {newBucketField} from "../places";
import {session} from "../session";
import {ExportView} from "./file_export";
import {QuotasView} from "./file_quotas";
import {SnapshotsView} from "./file_snapshots";

const views = new Map<string, [(view: FileView) => VNode, right: string]>([
  ["Export", [ExportView, "files:DescribeFileBucket"]], ["Snapshots", [SnapshotsView, "files:ListSnapshots"]], ["Quotas", [QuotasView, "files:ListDirectoryQuotas"]],
]);

export const fileTabs = [...views].filter(([, [, right]]) => session.ticket || (may(right) && may("files:DescribeFileBucket"))).map(([name]) => name);

/** `page` is the page of the console that shows it. */
export function FileSystem({page, bucket, show, after = ""}: {page: string, bucket: string, show: string, after?: string}): VNode {
  const [View] = views.get(show) ?? [ExportView];
  return <Show of={useLoaded(() => describe(bucket))}>{described => <View {...described} after={after} pageAfter={next => link(page, {bucket, show, after: next})}/>}</Show>;
}

export function CreateFileBucket(): VNode | null {
  // A user who may not list the file buckets cannot learn the limits, and may still create one.
  const {data: limits} = useLoaded(async () => may("files:ListFileBuckets") ? (await callJson<{account_limits: FileLimits}>("/", {"dunlin-files": ""})).account_limits : null);
  if (limits === undefined || limits?.buckets === 0) return null;
  const fields: Record<string, Field> = {
    bucket: newBucketField,
    clients: {label: "Networks that may mount it", hint: "empty keeps it closed", optional: true, clean: networks,
      help: limits ? `They must lie within ${limits.networks.join(", ")}.` : "",
      when: () => may("files:PutExport") && limits?.networks.length !== 0},
    chosen: {label: "Storage class", choices: limits?.classes ?? [], when: () => may("files:PutClass") && limits && limits.classes.length > 1},
  };
  return <Action form="own_file_bucket.create" label="Create file bucket" title="Create a file bucket" fields={fields} conflict="refused by the node" run={async ({bucket, clients, chosen}) => {
    await giveOrder("CREATE", bucket, {class_name: chosen, files: {clients: listOfWords(clients)}});
    if (fileTabs.length > 0) location.hash = link("buckets", {bucket, show: "Export"});
    return `The file bucket ${bucket} is created.`;
  }}><p class="muted">Clients mount a file bucket through NFS, and S3 shows the same files.</p></Action>;
}
