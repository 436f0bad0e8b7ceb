// Storage classes, and how the data of one bucket are protected.
import type {VNode} from "preact";
import {get, getCluster, post} from "../api";
import {bytes, command, link, percent} from "../format";
import {useLoaded, type Place} from "../hooks";
import {protection as protectionText} from "../inputs";
import {allBucketNames} from "../operator_lists";
import {Action} from "../parts/action";
import {allClasses, classChoices, classOrder, classPlan, protectionOf, standardClass, type ClassReport} from "../parts/class_change";
import {Form} from "../parts/form";
import {Badge, Card, Notice, Page, Show, Table, Text, toneOf} from "../parts/widgets";

function addClass({name, protection, domain}: Record<string, string>): Promise<unknown> {
  const [data, parity] = protection.split("+").map(Number);
  return post("/v1/classes", {action: "ADD", name, definition: {...protection.includes("+") ? {data, parity} : {copies: data}, domain: domain.toUpperCase()}});
}

function AllClasses(): VNode {
  const fields = {
    name: {label: "Name"}, protection: {label: "Copies or code", hint: "3 or 4+2", clean: protectionText}, domain: {label: "Failure domain", choices: ["host", "rack", "zone"]},
  };
  return <Page title="Storage classes" actions={<Action form="class.add" label="Add class" title="Add a storage class" fields={fields}
    conflict={async ({name}) => (await allClasses()).some(one => one.name === name) && `The class ${name} exists already.`}
    run={values => addClass(values).then(() => `The class ${values.name} is added.`)}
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
      <Form form="protection.open" label="Show" fields={{bucket: {label: "Bucket", suggestions: allBucketNames}}}
        run={({bucket}) => protectionOf(bucket).then(() => location.assign(link("classes", {bucket})))}/>
    </Card>
  </Page>;
}

function Protection({bucket, after}: {bucket: string, after: string}): VNode {
  const report = useLoaded(() => protectionOf(bucket, after), 5000);
  return <Page title={bucket} actions={<Action form="bucket_class.edit" label="Change class" title={`Change the class of ${bucket}`} danger
    fields={{name: {label: "Class", choices: classChoices}}} read={async () => ({name: standardClass(await protectionOf(bucket))})}
    plan={({name}) => classPlan(bucket, name)} command={({name}) => command("policy", "set", "FILE", bucket, "--class", name)}
    run={({name}) => post("/v1/classes", classOrder(bucket, name)).then(() => `The bucket ${bucket} has the class ${name}, and its data move there.`)}/>}>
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
