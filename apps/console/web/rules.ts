// The forms for the rules of lifecycle, CORS, notifications and replication.
import {account} from "./account";
import {configure, iam, pathOf, Refusal, settingOf, text} from "./aws";
import {plural, reason} from "./format";
import {listOfWords as words, origin, partOfKey} from "./inputs";
import type {Field} from "./parts/field";
import type {RuleSetting} from "./parts/setting";
import {bucketField} from "./places";
import {bucketArn, policyText} from "./policies";
import {site} from "./session";
import type {Fields} from "./signing";
import {textAt, texts, trees, xmlOf, type Tree} from "./xml";

const prefix: Field = {label: "Keys that begin with", optional: true, hint: "all keys", clean: partOfKey};
const enabled: Field = {label: "The rule is enabled", check: true, value: "yes"};
const days = (label: string): Field => ({label, least: 1, optional: true, hint: "never"});
const status = (isOn: string): string => isOn ? "Enabled" : "Disabled";
const checked = (rule: Tree, path: string): string => textAt(rule, path) === "Enabled" ? "yes" : "";
const colderClasses = ["STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"];

export const lockModes = {GOVERNANCE: "Governance: users with a special right can lift it", COMPLIANCE: "Compliance: nobody can lift it"};

function keysOf(rule: Tree): string {
  const start = textAt(rule, "Prefix") || textAt(rule, "Filter/Prefix") || textAt(rule, "Filter/And/Prefix");
  const isNarrower = [...trees(rule, "Filter"), ...trees(rule, "Filter/And")].some(one => Object.keys(one).some(name => !["Prefix", "And"].includes(name)));
  return (start ? `${start}*` : "all keys") + (isNarrower ? ", by tags or size" : "") + (checked(rule, "Status") ? "" : " (disabled)");
}

function lifecycleActions(rule: Tree): string {
  const time = (of: Tree): string => textAt(of, "Date") ? `on ${textAt(of, "Date").slice(0, 10)}`
    : `after ${plural(Number(textAt(of, "Days") || textAt(of, "NoncurrentDays") || textAt(of, "DaysAfterInitiation")), "day")}`;
  return [
    ...trees(rule, "Transition").map(one => `move to ${textAt(one, "StorageClass")} ${time(one)}`),
    ...trees(rule, "Expiration").map(one => textAt(one, "Days") || textAt(one, "Date") ? `delete ${time(one)}` : "remove lone delete markers"),
    ...trees(rule, "NoncurrentVersionTransition").map(one => `move old versions to ${textAt(one, "StorageClass")} ${time(one)}`),
    ...trees(rule, "NoncurrentVersionExpiration").map(one => `delete old versions ${time(one)}`),
    ...trees(rule, "AbortIncompleteMultipartUpload").map(one => `abort uploads ${time(one)}`),
  ].join("; ");
}

export const lifecycle: RuleSetting = {
  title: "Lifecycle", noun: "lifecycle", name: "lifecycle", root: "LifecycleConfiguration", rules: ["Rule"], empty: "Objects stay until somebody deletes them.",
  note: "A rule also applies to the objects that the bucket has now, so it may delete older ones at once.",
  removal: "What the rule has deleted or moved does not come back.",
  fields: {
    prefix, expire: days("Delete objects after so many days"), old: days("Delete old versions so many days after they were replaced"),
    abort: days("Abort unfinished uploads after so many days"), move: days("Move objects to another storage class after so many days"),
    tier: {label: "Storage class", choices: colderClasses, when: values => values.move}, enabled,
  },
  valuesOf: rule => ({
    prefix: textAt(rule, "Filter/Prefix"), expire: textAt(rule, "Expiration/Days"), old: textAt(rule, "NoncurrentVersionExpiration/NoncurrentDays"),
    abort: textAt(rule, "AbortIncompleteMultipartUpload/DaysAfterInitiation"), move: textAt(rule, "Transition/Days"),
    tier: textAt(rule, "Transition/StorageClass") || colderClasses[0], enabled: checked(rule, "Status"),
  }),
  ruleOf: ({prefix, expire, old, abort, move, tier, enabled}, former) => {
    if (!expire && !old && !abort && !move) throw new Error("A rule needs at least one number of days.");
    return {
      ID: former.ID, Status: status(enabled), Filter: {Prefix: prefix}, Expiration: !!expire && {Days: expire},
      NoncurrentVersionExpiration: !!old && {NoncurrentDays: old}, AbortIncompleteMultipartUpload: !!abort && {DaysAfterInitiation: abort},
      Transition: !!move && {Days: move, StorageClass: tier},
    };
  },
  columns: {Keys: keysOf, Actions: lifecycleActions},
};

export const cors: RuleSetting = {
  title: "Cross-origin access", noun: "CORS", name: "cors", root: "CORSConfiguration", rules: ["CORSRule"],
  removal: "The scripts of these sites can then no longer call the bucket.", empty: "The scripts of other sites cannot call this bucket.",
  note: "Separate several values by commas. Requests still need their rights.",
  fields: {
    origins: {label: "Origins", hint: "https://app.example.com", clean: list => words(list).map(origin).join(", ")},
    methods: {label: "Methods", value: "GET, HEAD", help: "The methods are GET, HEAD, PUT, POST and DELETE."},
    headers: {label: "Request headers", value: "*", optional: true}, exposed: {label: "Response headers that scripts may read", value: "ETag", optional: true},
    age: {label: "Seconds for which a browser may keep the answer", least: 0, optional: true},
  },
  valuesOf: rule => ({
    origins: texts(rule, "AllowedOrigin").join(", "), methods: texts(rule, "AllowedMethod").join(", "), headers: texts(rule, "AllowedHeader").join(", "),
    exposed: texts(rule, "ExposeHeader").join(", "), age: textAt(rule, "MaxAgeSeconds"),
  }),
  ruleOf: ({origins, methods, headers, exposed, age}, former) => ({
    ID: former.ID, AllowedOrigin: words(origins), AllowedMethod: words(methods.toUpperCase()), AllowedHeader: words(headers), ExposeHeader: words(exposed),
    MaxAgeSeconds: age || undefined,
  }),
  columns: {Origins: rule => texts(rule, "AllowedOrigin").join(", "), Methods: rule => texts(rule, "AllowedMethod").join(", ")},
};

const eventKinds: Fields = {created: "s3:ObjectCreated:*", removed: "s3:ObjectRemoved:*", expired: "s3:LifecycleExpiration:*"};
const targetOf = (rule: Tree): string => (textAt(rule, "Queue") || textAt(rule, "Topic")).split(":").slice(5).join(":");
/** S3 writes these filters URL-encoded. */
const filterOf = (rule: Tree, name: string): string => trees(rule, "Filter/S3Key/FilterRule").filter(one => textAt(one, "Name").toLowerCase() === name)
  .map(one => new URLSearchParams(`value=${textAt(one, "Value").replaceAll("&", "%26")}`).get("value")).join("");

export const notifications = (targets: string[], region = site.region): RuleSetting => ({
  title: "Notifications", noun: "notification", name: "notification", root: "NotificationConfiguration", hasNoDelete: true, rules: ["QueueConfiguration", "TopicConfiguration"],
  removal: "Later changes of these keys send no events to the target.",
  empty: targets.length > 0 ? "The bucket sends no events." : "The bucket sends no events. An operator must first name a target for it in the cluster's settings.",
  fields: {
    target: {label: "Send events to", choices: targets}, created: {label: "An object is created", check: true, value: "yes"},
    removed: {label: "An object is deleted", check: true}, expired: {label: "A lifecycle rule deletes an object", check: true},
    prefix, suffix: {...prefix, label: "Keys that end with"},
  },
  valuesOf: rule => ({
    target: targetOf(rule), prefix: filterOf(rule, "prefix"), suffix: filterOf(rule, "suffix"),
    ...Object.fromEntries(Object.entries(eventKinds).map(([name, kind]) => [name, texts(rule, "Event").includes(kind) ? "yes" : ""])),
  }),
  ruleOf: (values, former) => {
    const Event = Object.keys(eventKinds).filter(name => values[name]).map(name => eventKinds[name]);
    if (Event.length === 0) throw new Error("A rule needs at least one kind of event.");
    const FilterRule = ["Prefix", "Suffix"].map(Name => ({Name, Value: values[Name.toLowerCase()].replace(/[%+]/g, encodeURIComponent)})).filter(one => one.Value);
    const arn = (service: string): string => `arn:aws:${service}:${region}:${account.account}:${values.target}`;
    return {Id: former.Id, ...former.Topic ? {Topic: arn("sns")} : {Queue: arn("sqs")}, Event, Filter: FilterRule.length > 0 && {S3Key: {FilterRule}}};
  },
  columns: {
    Target: targetOf, Events: rule => texts(rule, "Event").map(one => one.replace(/^s3:|:\*$/g, "")).join(", "),
    Keys: rule => `${filterOf(rule, "prefix")}*${filterOf(rule, "suffix")}`.replace(/^\*$/, "all keys"),
  },
});

export const setVersioning = (bucket: string, Status: string): Promise<void> => configure(pathOf(bucket), "versioning", xmlOf("VersioningConfiguration", {Status}));
/** Returns "Enabled", "Suspended", or nothing if the bucket has never had versions. */
export const versioningOf = async (bucket: string): Promise<string> => text((await settingOf(pathOf(bucket), "versioning"))?.xml ?? null, "Status");

/** Versioning cannot be turned off again. So it is enabled only after the node has found no other obstacle to the setting. */
export async function withVersioning(buckets: string[], write: () => Promise<void>): Promise<void> {
  const refusal = await write().then(() => null, failure => failure), enabled: string[] = [];
  if (!refusal) return;
  if (!(refusal instanceof Refusal) || !/versioning/i.test(refusal.message) || refusal.status === 403) throw refusal;
  const states = await Promise.all(buckets.map(versioningOf));
  try {
    for (const one of buckets.filter((_, at) => states[at] !== "Enabled")) enabled.push(await setVersioning(one, "Enabled").then(() => one));
    await write();
  } catch (failure) {
    throw enabled.length === 0 ? failure : new Error(`${reason(failure)} Versioning is now enabled in ${enabled.join(" and ")}.`, {cause: failure});
  }
}

const trustsReplication = policyText([{Effect: "Allow", Principal: {Service: "s3.amazonaws.com"}, Action: "sts:AssumeRole"}]);

/** Returns the ARN of the console's own role for the bucket. A role of that name that trusts anybody else gets no rights. */
async function ownRole(RoleName: string): Promise<string> {
  const role = await iam("CreateRole", {RoleName, AssumeRolePolicyDocument: trustsReplication}).catch(failure => {
    if (failure instanceof Refusal && failure.code === "EntityAlreadyExists") return iam("GetRole", {RoleName});
    throw failure;
  });
  if (decodeURIComponent(text(role, "AssumeRolePolicyDocument")).replace(/\s/g, "") !== trustsReplication.replace(/\s/g, ""))
    throw new Error(`The role ${RoleName} exists, and trusts somebody else. Name another role with Edit document.`);
  return text(role, "Arn");
}

async function storeReplication(bucket: string, destination: string, stored: Tree, write: (top: Tree) => Promise<void>): Promise<void> {
  if (destination === bucket) throw new Error("The destination must be another bucket.");
  const versioned = destination.startsWith("store:") ? [bucket] : [destination, bucket];
  const RoleName = `replication-${bucket}`.slice(0, 64), chosen = textAt(stored, "Role");
  if (chosen && !chosen.endsWith(`:role/${RoleName}`)) return withVersioning(versioned, () => write({}));
  const Role = await ownRole(RoleName);
  await iam("PutRolePolicy", {RoleName, PolicyName: `${bucket}+${destination.replace(":", "=")}`, PolicyDocument: policyText([
    {Effect: "Allow", Action: "s3:GetObjectVersionForReplication", Resource: `${bucketArn(bucket)}/*`},
    {Effect: "Allow", Action: ["s3:ReplicateObject", "s3:ReplicateDelete"], Resource: `${bucketArn(destination)}/*`},
  ])});
  await withVersioning(versioned, () => write({Role})).catch(failure => {
    throw chosen ? failure : new Error(`${reason(failure)} The role ${RoleName} stays.`, {cause: failure});
  });
}

const destinationOf = (rule: Tree): string => textAt(rule, "Destination/Bucket").replace(bucketArn(""), "");

export const replication = (bucket: string): RuleSetting => ({
  title: "Replication", noun: "replication", name: "replication", root: "ReplicationConfiguration", rules: ["Rule"],
  removal: "The copies in the destination stay. Later objects are not copied.", empty: "No rule copies new objects to another bucket.",
  note: "A rule copies the objects that are written from now on. Saving it enables versioning in both buckets, and creates an IAM role for the copying if the bucket names none.",
  fields: {
    destination: {...bucketField("Destination bucket"), help: "For another S3 store that an operator has added, write store:NAME."},
    prefix, markers: {label: "Also copy deletions, as delete markers", check: true}, enabled,
  },
  valuesOf: rule => ({
    destination: destinationOf(rule), prefix: textAt(rule, "Filter/Prefix"), markers: checked(rule, "DeleteMarkerReplication/Status"), enabled: checked(rule, "Status"),
  }),
  ruleOf: ({destination, prefix, markers, enabled}, former, others) => ({
    ID: former.ID, Priority: former.Priority ?? String(1 + Math.max(0, ...others.map(one => Number(textAt(one, "Priority"))))), Status: status(enabled),
    Filter: {Prefix: prefix}, DeleteMarkerReplication: {Status: status(markers)}, Destination: {Bucket: bucketArn(destination)},
  }),
  store: ({destination}, stored, write) => storeReplication(bucket, destination, stored, write),
  columns: {Destination: destinationOf, Keys: keysOf},
});
