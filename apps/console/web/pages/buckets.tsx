import type {VNode} from "preact";
import {all, call, element, pathOf, text} from "../aws";
import {link, when} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Action} from "../parts/action";
import {Card, Page, Show, Table, Tabs, Text} from "../parts/widgets";
import {site} from "../session";
import {BucketSettings} from "./bucket_settings";
import {Folder} from "./folder";
import {ObjectDetails} from "./object";
import {Versions} from "./versions";

const placement = site.region === "us-east-1" ? "" : `<CreateBucketConfiguration>${element("LocationConstraint", site.region)}</CreateBucketConfiguration>`;

function BucketList(): VNode {
  const fields = {bucket: {label: "Name"}};
  return <Page title="Buckets" actions={<>
    <Action label="Open by name" fields={fields} run={async ({bucket}) => { location.hash = link("buckets", {bucket}); }}/>
    <Action label="Create bucket" fields={fields} run={({bucket}) => call("PUT", pathOf(bucket), {body: placement})}/>
  </>}>
    <Card><Show of={useLoaded(() => call("GET", "/"))}>{({xml}) =>
      <Table rows={all(xml, "Bucket").map(one => ({bucket: text(one, "Name"), made: text(one, "CreationDate")}))} id={one => one.bucket}
        empty="You have no buckets yet." columns={{
          "Name": ({bucket}) => <a href={link("buckets", {bucket})}>{bucket}</a>,
          "Created": one => when(one.made),
          "": ({bucket}) => <Action label="Delete" danger title={`Delete the empty bucket ${bucket}?`} run={() => call("DELETE", pathOf(bucket))}/>,
        }}/>}</Show></Card>
  </Page>;
}

function Path({bucket, path}: {bucket: string, path: string}): VNode {
  const names = path.split("/"), last = names.pop() ?? "";
  return <>
    <a href={link("buckets", {bucket})}><Text of={bucket}/></a>{" / "}
    {names.map((name, at) => <><a href={link("buckets", {bucket, prefix: `${names.slice(0, at + 1).join("/")}/`})}><Text of={name}/></a>{" / "}</>)}
    <Text of={last}/>
  </>;
}

export function Buckets({bucket, prefix = "", object, show = "Objects", after, version}: Place): VNode {
  if (!bucket) return <BucketList/>;
  const tabs = Object.fromEntries(["Objects", "Versions", "Settings"].map(one => [one, link("buckets", {bucket, prefix: object ?? prefix, show: one})]));
  return <Page title={<Path bucket={bucket} path={object ?? prefix}/>} actions={<Tabs of={tabs} chosen={show}/>}>
    {object ? <ObjectDetails bucket={bucket} name={object}/>
      : show === "Settings" ? <BucketSettings bucket={bucket}/>
        : show === "Versions" ? <Versions bucket={bucket} prefix={prefix} after={after} version={version}/> : <Folder bucket={bucket} prefix={prefix} after={after}/>}
  </Page>;
}
