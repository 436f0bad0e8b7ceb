import type {VNode} from "preact";
import {get, getCluster} from "../api";
import {useLoaded} from "../hooks";
import {Card, Notice, Page, Show, State, Table, Text} from "../parts/widgets";
import {site} from "../session";

interface World {settled: boolean, clashes: string[], regions: {name: string, state: string, endpoint: string, gates: string[]}[]}

const alone: World = {settled: true, clashes: [], regions: []};

/** A region that does not answer is unreachable, whatever the directory says about it. */
function RegionState({name, state}: {name: string, state: string}): VNode {
  const isProbed = name !== site.region && !["invited", "revoked"].includes(state);
  const {data, error} = useLoaded(async () => isProbed && get(`/region-probe/${encodeURIComponent(name)}`), 5000);
  if (error) return <><State of="unreachable"/> <small><Text of={`${state}, but ${error}`}/></small></>;
  return data === undefined ? <span class="muted" aria-busy>Calling…</span> : <State of={state}/>;
}

export function Regions(): VNode {
  const troubles = useLoaded(getCluster, 5000).data?.view.health.troubles.filter(one => ["regions", "unavailable_buckets"].includes(one.kind));
  return <Page title="Regions">{troubles?.map(one => <Notice tone="warn"><Text of={one.text}/></Notice>)}<Show of={useLoaded(async () => site.gates ? get<World>("/region") : alone, 5000)}>{world => <>
    {!world.settled && <Notice tone="warn">This region has no complete copy of the directory yet.</Notice>}
    {world.regions.filter(one => one.state === "successor").map(one =>
      <Notice tone="warn">Users and bucket names are read-only until {one.name} has become the home.</Notice>)}
    {world.clashes.map(one => <Notice tone="bad">{one}</Notice>)}
    <Card><Table rows={world.regions} id={one => `${one.name} ${one.state}`} empty={`The region ${site.region} is not connected to others.`} columns={{
      "Region": one => one.name, "State": one => <RegionState name={one.name} state={one.state}/>, "S3 endpoint": one => one.endpoint, "Gates": one => one.gates.join(", "),
    }}/></Card>
  </>}</Show></Page>;
}
