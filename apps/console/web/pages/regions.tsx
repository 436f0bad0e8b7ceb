import type {VNode} from "preact";
import {get} from "../api";
import {useLoaded} from "../hooks";
import {Card, Notice, Page, Show, State, Table} from "../parts/widgets";
import {site} from "../session";

interface World {settled: boolean, clashes: string[], regions: {name: string, state: string, endpoint: string, gates: string[]}[]}

const alone: World = {settled: true, clashes: [], regions: []};

export function Regions(): VNode {
  return <Page title="Regions"><Show of={useLoaded(async () => site.gates ? get<World>("/region") : alone, 5000)}>{world => <>
    {!world.settled && <Notice tone="warn">This region has no complete copy of the directory yet.</Notice>}
    {world.regions.filter(one => one.state === "successor").map(one =>
      <Notice tone="warn">Users and bucket names are read-only until {one.name} has become the home.</Notice>)}
    {world.clashes.map(one => <Notice tone="bad">{one}</Notice>)}
    <Card><Table rows={world.regions} empty={`The region ${site.region} is not connected to others.`} columns={{
      "Region": one => one.name, "State": one => <State of={one.state}/>, "S3 endpoint": one => one.endpoint, "Gates": one => one.gates.join(", "),
    }}/></Card>
  </>}</Show></Page>;
}
