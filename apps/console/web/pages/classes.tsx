// Storage classes, and how the data of one bucket are protected.
import type {VNode} from "preact";
import {get, getCluster, post} from "../api";
import {bytes, command, link, percent} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Action, Form} from "../parts/action";
import {Badge, Card, Notice, Page, Show, Table, Text, toneOf} from "../parts/widgets";

interface ClassState {
  name: string, description: string, state: string, is_default: boolean, external: boolean, raw_bytes: number,
  storage_classes: string[],
}
interface Tier {storage_class: string, class_name: string}
interface ClassReport {
  next: string,
  classes: ClassState[],
  promises: {class_name: string, quota_bytes: number, used_bytes: number, factor: number}[],
  policy: {tiers: Tier[], metadata_copies: number},
  inherited: Tier[],
  metadata_copies: number,
  pinning: "NO_LABELS" | "TOO_FEW_NODES" | "MOVING" | "PINNED",
  labels: string[],
  shares: {class_name: string, protection: string, bytes: number, pending_bytes: number, unreadable_bytes: number}[],
}

function addClass({name, protection, domain}: Record<string, string>): Promise<unknown> {
  const [data, parity] = protection.split("+").map(Number);
  return post("/v1/classes", {action: "ADD", name, definition: {...protection.includes("+") ? {data, parity} : {copies: data}, domain: domain.toUpperCase()}});
}

function AllClasses(): VNode {
  const fields = {name: {label: "Name"}, protection: {label: "Copies or code", hint: "4+2"}, domain: {label: "Failure domain", choices: ["host", "rack", "zone"]}};
  return <Page title="Storage classes" actions={<Action label="Add class" fields={fields} run={addClass}
    command={({name, protection, domain}) => command("class", "add", "FILE", name, protection.includes("+") ? "--code" : "--copies", protection, "--domain", domain)}/>}>
    <Show of={useLoaded(() => Promise.all([get<ClassReport>("/v1/classes"), getCluster()]), 5000)}>{([{classes, promises}, {view}]) => <>
      <Card><Table rows={classes} columns={{
        "Class": one => one.name + (one.is_default ? " (default)" : ""),
        "Protection": one => <Text of={one.description}/>,
        "S3 storage classes": one => [...one.is_default ? ["STANDARD"] : [], ...one.storage_classes].join(", ") || "–",
        "State": one => one.external && one.state !== "unreadable" ? "–" : <Badge tone={one.state === "unreadable" ? "bad" : toneOf(one.state)}>{one.state}</Badge>,
        "Nodes that may fail": one => one.name in view.health.survives_by_class ? String(view.health.survives_by_class[one.name]) : "–",
        "On disk": one => one.external ? "–" : bytes(one.raw_bytes),
        "Usable space": one => Object.hasOwn(view.usable_bytes, one.name) ? bytes(view.usable_bytes[one.name]) : "–",
      }}/></Card>
      <Card title="Promised by quotas"><Table rows={promises} empty="No bucket has a quota of bytes." columns={{
        "Class": one => one.class_name, "Quotas": one => bytes(one.quota_bytes), "Used": one => bytes(one.used_bytes),
        "Of the capacity": one => percent(1 + one.factor),
      }}/></Card>
    </>}</Show>
    <Card title="Protection of a bucket">
      <Form label="Show" fields={{bucket: {label: "Bucket"}}} run={({bucket}) => Promise.resolve(location.assign(link("classes", {bucket})))}/>
    </Card>
  </Page>;
}

function Protection({bucket, after}: {bucket: string, after: string}): VNode {
  const report = useLoaded(() => get<ClassReport>(`/protection/${encodeURIComponent(bucket)}/${encodeURIComponent(after)}`), 5000);
  return <Page title={bucket} actions={<Action label="Change class" fields={{name: {label: "Class"}}}
    command={({name}) => command("policy", "set", "FILE", bucket, "--class", name)}
    run={({name}) => post("/v1/classes", {action: "SET", bucket, policy: {tiers: [{storage_class: "STANDARD", class_name: name}]}})}/>}>
    <Show of={report}>{({classes, policy, inherited, metadata_copies, pinning, labels, shares, next}) => <>
      {pinning === "TOO_FEW_NODES" && <Notice tone="warn">
        Keys and small objects are not pinned to {labels.join(", ")}, because too few database nodes have these labels.</Notice>}
      {pinning === "MOVING" && <Notice tone="warn">Keys and small objects must still move to the nodes with {labels.join(", ")}.</Notice>}
      <Card title="Wanted" actions={<small>The metadata have {metadata_copies} of {policy.metadata_copies} copies{pinning === "PINNED" && `, pinned to ${labels.join(", ")}`}.</small>}>
        <Table rows={[...policy.tiers, ...inherited]} columns={{
          "S3 storage class": one => one.storage_class, "Class": one => one.class_name,
          "Protection": one => <Text of={classes.find(other => other.name === one.class_name)?.description ?? "there is no such class"}/>,
        }}/>
      </Card>
      {(after || next) && <Notice tone="warn">
        This page counts a part of the bucket. {next && <a href={link("classes", {bucket, after: next})}>Next part</a>}
      </Notice>}
      <Card title="Actual"><Table rows={shares} empty="The bucket holds no data." columns={{
        "Class": one => one.class_name || "–", "Protection": one => one.protection, "Data": one => bytes(one.bytes),
        "Must move": one => bytes(one.pending_bytes), "Unreadable now": one => bytes(one.unreadable_bytes),
      }}/></Card>
    </>}</Show>
  </Page>;
}

export const Classes = ({bucket, after = ""}: Place): VNode => bucket ? <Protection bucket={bucket} after={after}/> : <AllClasses/>;
