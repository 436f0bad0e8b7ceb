// The settings of a bucket. Each card appears only if the user may read it.
import type {VNode} from "preact";
import {kmsKeys, may, type BucketRights} from "../account";
import {post} from "../api";
import {bytes, command, count} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {readSetting, RuleCard, SettingCard, withValues, writeSetting, type Setting} from "../parts/setting";
import {Card, Meter, Notice, Show} from "../parts/widgets";
import {cors, hasVersioning, lifecycle, lockModes, notifications, replication, setVersioning} from "../rules";
import {session} from "../session";
import type {Fields} from "../signing";
import {textAt, trees, type Tree} from "../xml";
import {BucketAccess} from "./bucket_access";

interface Placed {bucket: string, mayChange: boolean}

const encryption: Setting = {title: "Encryption", name: "encryption", root: "ServerSideEncryptionConfiguration"};
const lock: Setting = {title: "Object lock", name: "object-lock", root: "ObjectLockConfiguration", hasNoDelete: true};

function Versioning({bucket, mayChange}: Placed): VNode {
  const status = useLoaded(() => hasVersioning(bucket)), isOn = status.data;
  return <Card title="Versioning" actions={mayChange && isOn !== undefined &&
    <Action label={isOn ? "Suspend versioning" : "Enable versioning"} run={() => setVersioning(bucket, isOn ? "Suspended" : "Enabled")}>
      <p>{isOn ? "The versions that exist stay." : "Old versions take space until you or a lifecycle rule delete them."}</p>
    </Action>}>
    <Show of={status}>{() => <p class="muted">{isOn ? "The bucket keeps every version." : "A write replaces the former contents."}</p>}</Show>
  </Card>;
}

function Quota({bucket}: {bucket: string}): VNode {
  interface Use {bytes: number, objects: number, bytes_max: number | null, objects_max: number | null, counting: boolean}
  const use = useLoaded(async () => (await post<{quota: Use | null}>("/quota", {bucket, action: "show"})).quota);
  const set = async (gib: string): Promise<void> => {
    if (!/^\d{1,6}$/.test(gib)) throw new Error("Give a whole number of GiB.");
    const wish = {bucket, action: "set", bytes_max: Number(gib) * 2 ** 30, objects_max: use.data?.objects_max ?? undefined};
    // Each call counts another part of a large bucket.
    while ((await post<{quota: Use}>("/quota", wish)).quota.counting);
  };
  return <Card title="Quota" actions={<>
    <Action label="Set quota" fields={{gib: {label: "GiB"}}} run={({gib}) => set(gib)} command={({gib}) => command("admin", "quota", "set", "FILE", bucket, "--bytes", `${gib}GiB`)}/>
    {use.data && <Action label="Remove quota" command={() => command("admin", "quota", "reset", "FILE", bucket)} run={() => post("/quota", {bucket, action: "reset"})}/>}
  </>}><Show of={use}>{quota => !quota ? <p class="muted">The bucket has no quota.</p> : <>
    <p>{count(quota.objects)} objects take {bytes(quota.bytes)}{quota.bytes_max !== null && ` of ${bytes(quota.bytes_max)}`}.</p>
    {quota.bytes_max !== null && <Meter value={quota.bytes / quota.bytes_max}/>}
  </>}</Show></Card>;
}

/** The encryption of a file bucket cannot be turned off. */
function Encryption({isFinal, ...placed}: Placed & {isFinal: boolean}): VNode {
  const keys = useLoaded(() => kmsKeys(placed.bucket).catch(() => [])).data;
  const valuesOf = (stored: Tree): Fields => ({
    algorithm: textAt(stored, "Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm"), key: textAt(stored, "Rule/ApplyServerSideEncryptionByDefault/KMSMasterKeyID"),
  });
  const store = async ({algorithm, key}: Fields): Promise<void> => {
    const [rule] = trees(await readSetting(placed.bucket, encryption), "Rule");
    const byDefault = !!algorithm && {SSEAlgorithm: algorithm, KMSMasterKeyID: key || undefined};
    await writeSetting(placed.bucket, encryption, {Rule: {...rule, ApplyServerSideEncryptionByDefault: byDefault, BucketKeyEnabled: algorithm === "aws:kms" && "true"}});
  };
  const form = (stored: Tree): VNode | null => {
    if (!keys) return null;
    const {algorithm, key} = valuesOf(stored), known = [...new Set([key, ...keys])].filter(Boolean);
    const choices = {"AES256": "With the cluster's key (SSE-S3)", "aws:kms": "With a KMS key (SSE-KMS)", ...!isFinal && {"": "No"}};
    return <Action label="Set encryption" run={store} fields={{
      algorithm: {label: "Encrypt new objects", choices, value: algorithm || "AES256"},
      key: {label: "Key", value: known[0], optional: true, suggestions: async () => known, when: values => values.algorithm === "aws:kms"},
    }}><p class="muted">The objects that the bucket has now stay as they are.{isFinal && " A file bucket stays encrypted for good."}</p></Action>;
  };
  return <SettingCard {...placed} of={encryption} actions={form}>{stored => {
    const {algorithm, key} = valuesOf(stored);
    return <p class="muted">{!algorithm ? "New objects are encrypted only if their writer asks for it."
      : `New objects are encrypted with ${algorithm === "AES256" ? "the cluster's key" : key ? `the key ${key}` : "the account's default KMS key"}.`}</p>;
  }}</SettingCard>;
}

function Lock(placed: Placed): VNode {
  const valuesOf = (stored: Tree): Fields => {
    const years = textAt(stored, "Rule/DefaultRetention/Years");
    return {mode: textAt(stored, "Rule/DefaultRetention/Mode"), time: years || textAt(stored, "Rule/DefaultRetention/Days"), unit: years ? "Years" : "Days"};
  };
  const isTimed = (values: Fields): string => values.mode;
  const fields = {
    mode: {label: "Retention of new objects", choices: {"": "None by default", ...lockModes}},
    time: {label: "For", least: 1, when: isTimed}, unit: {label: "Unit", choices: ["Days", "Years"], when: isTimed},
  };
  const store = async ({mode, time, unit}: Fields): Promise<void> => {
    if (!await hasVersioning(placed.bucket)) await setVersioning(placed.bucket, "Enabled");
    await writeSetting(placed.bucket, lock, {ObjectLockEnabled: "Enabled", Rule: !!mode && {DefaultRetention: {Mode: mode, [unit]: time}}});
  };
  return <SettingCard {...placed} of={lock} actions={stored => <Action label="Set lock" fields={withValues(fields, valuesOf(stored))} run={store}>
    {!stored.ObjectLockEnabled && <Notice tone="warn">This enables object lock and versioning. Neither can be turned off again in this bucket.</Notice>}
  </Action>}>{stored => {
    const {mode, time, unit} = valuesOf(stored);
    return <p class="muted">{mode ? `New objects are locked for ${time} ${unit.toLowerCase()}, in ${mode.toLowerCase()} mode.`
      : stored.ObjectLockEnabled ? "Objects can be locked one by one." : "Objects cannot be locked."}</p>;
  }}</SettingCard>;
}

const readRights = ["BucketPolicy", "BucketVersioning", "EncryptionConfiguration", "BucketObjectLockConfiguration", "LifecycleConfiguration", "BucketCORS",
  "BucketNotification", "ReplicationConfiguration"] as const;
export const maySeeSettings = (rights: BucketRights): boolean => readRights.some(one => may(`s3:Get${one}`, rights));

export function BucketSettings({bucket, rights}: {bucket: string, rights: BucketRights}): VNode {
  const card = (right: typeof readRights[number], show: (placed: Placed) => VNode): VNode | false =>
    may(`s3:Get${right}`, rights) && show({bucket, mayChange: may(`s3:Put${right}`, rights)});
  const hasObjects = rights.bucket?.kind !== "files";
  return <>
    {card("BucketPolicy", () => <BucketAccess bucket={bucket} rights={rights}/>)}
    <div class="columns wide">
      {hasObjects && card("BucketVersioning", placed => <Versioning {...placed}/>)}
      {session.ticket && <Quota bucket={bucket}/>}
      {card("EncryptionConfiguration", placed => <Encryption {...placed} isFinal={!hasObjects}/>)}
      {hasObjects && card("BucketObjectLockConfiguration", placed => <Lock {...placed}/>)}
    </div>
    {hasObjects && card("LifecycleConfiguration", placed => <RuleCard {...placed} of={lifecycle}/>)}
    {card("BucketCORS", placed => <RuleCard {...placed} of={cors}/>)}
    {card("BucketNotification", placed => <RuleCard {...placed} of={notifications(rights.targets, rights.bucket?.region)} mayAdd={rights.targets.length > 0}/>)}
    {hasObjects && card("ReplicationConfiguration", placed => <RuleCard {...placed} of={replication(bucket)}/>)}
  </>;
}
