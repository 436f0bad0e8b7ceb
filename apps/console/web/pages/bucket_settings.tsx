// The settings of a bucket. Each card appears only if the user may read it.
import type {VNode} from "preact";
import {kmsKeys, may, type BucketRights} from "../account";
import {post} from "../api";
import {bytes, command, plural} from "../format";
import {useLoaded} from "../hooks";
import {wholeNumber} from "../inputs";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {quotaFields, quotaLimits, quotaOptions, quotaValues} from "../parts/quota";
import {readSetting, RuleCard, SettingCard, writeSetting, type Placed, type Setting} from "../parts/setting";
import {Card, Meter, Notice, Show} from "../parts/widgets";
import {cors, lifecycle, lockModes, notifications, replication, setVersioning, versioningOf, withVersioning} from "../rules";
import {session} from "../session";
import type {Fields} from "../signing";
import {textAt, trees, type Tree} from "../xml";
import {BucketAccess} from "./bucket_access";

const encryption: Setting = {title: "Encryption", noun: "encryption", name: "encryption", root: "ServerSideEncryptionConfiguration"};
const lock: Setting = {title: "Object lock", noun: "object lock", name: "object-lock", root: "ObjectLockConfiguration", hasNoDelete: true};

const versioningStates: Fields = {
  "": "A write replaces the former contents.", "Enabled": "The bucket keeps every version.",
  "Suspended": "Versioning is suspended. The earlier versions stay, and a write or deletion destroys what was written without versioning.",
};

function Versioning({bucket, mayChange}: Placed): VNode {
  const status = useLoaded(() => versioningOf(bucket)), isOn = status.data === "Enabled", label = isOn ? "Suspend versioning" : "Enable versioning";
  return <Card title="Versioning" actions={mayChange && status.data !== undefined &&
    <Action form="versioning.switch" label={label} title={`${label} in ${bucket}`} danger={isOn} run={() => setVersioning(bucket, isOn ? "Suspended" : "Enabled")}>
      <p>{isOn ? "The versions that exist stay. What is written from now on is lost for good when it is replaced or deleted."
        : "Old versions take space until you or a lifecycle rule delete them. Versioning can later be suspended, but not turned off."}</p>
    </Action>}>
    <Show of={status}>{now => <p class="muted">{versioningStates[now]}</p>}</Show>
  </Card>;
}

function Quota({bucket}: {bucket: string}): VNode {
  interface Use {bytes: number, objects: number, bytes_max: number | null, objects_max: number | null, counting: boolean}
  const order = async (action: string, more = {}): Promise<Use | null> => (await post<{quota: Use | null}>("/quota", {bucket, action, ...more})).quota;
  const use = useLoaded(() => order("show"));
  const read = (): Promise<Fields> => order("show").then(now => quotaValues(now?.bytes_max, now?.objects_max));
  const set = async (values: Fields, before: Fields): Promise<void> => {
    const limits = quotaLimits(values, before);
    // Each call counts another part of a large bucket.
    while ((await order("set", {bytes_max: limits.bytes, objects_max: limits.objects}))?.counting);
  };
  return <Card title="Quota" actions={<>
    <Action form="quota.edit" label="Set quota" title={`Set the quota of ${bucket}`} fields={quotaFields("Objects")} read={read}
      command={values => command("admin", "quota", "set", "FILE", bucket, ...quotaOptions(values))} run={(values, {before}) => set(values, before)}/>
    {use.data && <Action form="quota.remove" label="Remove quota" title={`Remove the quota of ${bucket}`} danger read={read}
      command={() => command("admin", "quota", "reset", "FILE", bucket)} run={() => order("reset")}><p>The bucket can then grow without a limit.</p></Action>}
  </>}><Show of={use}>{quota => !quota ? <p class="muted">The bucket has no quota.</p> : <>
    <p>The bucket has {plural(quota.objects, "object")}{quota.objects_max !== null && ` of ${quota.objects_max}`}, and
      takes {bytes(quota.bytes)}{quota.bytes_max !== null && ` of ${bytes(quota.bytes_max)}`}.</p>
    <Meter value={Math.max(quota.bytes / (quota.bytes_max ?? Infinity), quota.objects / (quota.objects_max ?? Infinity))}/>
  </>}</Show></Card>;
}

/** A file bucket that is encrypted stays so. */
export const encryptionFields = (mayEnd: () => Promise<boolean>, keys: () => Promise<string[]>): Record<string, Field> => ({
  algorithm: {
    label: "Encrypt new objects",
    choices: async () => ({...await mayEnd() && {"": "No"}, "AES256": "With the cluster's key (SSE-S3)", "aws:kms": "With a KMS key (SSE-KMS)"}),
  },
  key: {label: "Key", optional: true, hint: "the account's default key", suggestions: keys, when: values => values.algorithm === "aws:kms"},
});

function Encryption({isFinal, ...placed}: Placed & {isFinal: boolean}): VNode {
  const {bucket} = placed, valuesOf = (stored: Tree): Fields => ({
    algorithm: textAt(stored, "Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm"), key: textAt(stored, "Rule/ApplyServerSideEncryptionByDefault/KMSMasterKeyID"),
  });
  const read = async (): Promise<Fields> => valuesOf(await readSetting(bucket, encryption));
  const store = async ({algorithm, key}: Fields): Promise<void> => {
    const [rule] = trees(await readSetting(bucket, encryption), "Rule");
    await writeSetting(bucket, encryption, {Rule: {...rule, ApplyServerSideEncryptionByDefault: !!algorithm && {SSEAlgorithm: algorithm, KMSMasterKeyID: key || undefined}}});
  };
  return <SettingCard {...placed} of={encryption} actions={
    <Action form="encryption.edit" label="Set encryption" title={`Set the encryption of ${bucket}`} read={read} run={store}
      fields={encryptionFields(async () => !isFinal || !(await read()).algorithm, () => kmsKeys(bucket))}>
      <p class="muted">The objects that the bucket has now stay as they are.{isFinal && " A file bucket stays encrypted for good."}</p>
    </Action>}>{stored => {
    const {algorithm, key} = valuesOf(stored);
    return <p class="muted">{!algorithm ? "New objects are encrypted only if their writer asks for it."
      : `New objects are encrypted with ${algorithm === "AES256" ? "the cluster's key" : key ? `the key ${key}` : "the account's default KMS key"}.`}</p>;
  }}</SettingCard>;
}

const lockFields: Record<string, Field> = {
  isOn: {label: "Enable object lock and versioning. Neither can be turned off again in this bucket.", check: "required", when: values => !values.wasOn},
  mode: {label: "Retention of new objects", choices: {"": "None by default", ...lockModes}},
  time: {label: "For", clean: (text, {unit}) => wholeNumber(text, 1, unit === "Years" ? 100 : 36_500), when: values => values.mode},
  unit: {label: "Unit", choices: ["Days", "Years"], when: values => values.mode},
};

function Lock(placed: Placed): VNode {
  const {bucket} = placed, valuesOf = (stored: Tree): Fields => {
    const years = textAt(stored, "Rule/DefaultRetention/Years");
    return {
      wasOn: textAt(stored, "ObjectLockEnabled"), mode: textAt(stored, "Rule/DefaultRetention/Mode"),
      time: years || textAt(stored, "Rule/DefaultRetention/Days"), unit: years ? "Years" : "Days",
    };
  };
  const store = ({mode, time, unit}: Fields): Promise<void> =>
    withVersioning([bucket], () => writeSetting(bucket, lock, {ObjectLockEnabled: "Enabled", Rule: !!mode && {DefaultRetention: {Mode: mode, [unit]: time}}}));
  return <SettingCard {...placed} of={lock} actions={
    <Action form="object-lock.edit" label="Set lock" title={`Set the object lock of ${bucket}`} fields={lockFields}
      read={async () => valuesOf(await readSetting(bucket, lock))} run={store}>
      {({mode}) => mode === "COMPLIANCE" && <Notice tone="warn">Nobody can delete a new object or the bucket before this time has passed, not even an operator.</Notice>}
    </Action>}>{stored => {
    const {wasOn, mode, time, unit} = valuesOf(stored);
    return <p class="muted">{mode ? `New objects are locked for ${plural(Number(time), unit === "Years" ? "year" : "day")}, in ${mode.toLowerCase()} mode.`
      : wasOn ? "Objects can be locked one by one." : "Objects cannot be locked."}</p>;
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
