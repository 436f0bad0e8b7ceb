import type {VNode} from "preact";
import {get} from "../api";
import {link} from "../format";
import {useLoaded, type Place} from "../hooks";
import {Card, Lines, NodeChoice, Page, Show, Text} from "../parts/widgets";
import {site} from "../session";

export function Actors({node = site.node, name}: Place): VNode {
  const list = useLoaded(() => get<{actors: {name: string, status: string}[]}>("/actors", node), 5000);
  const state = useLoaded(async () => name ? (await get<{state: string}>(`/actors/${encodeURI(name)}`, node)).state : "", 1000);
  return <Page title="Actors" actions={<NodeChoice page="actors" node={node}/>}><div class="columns">
    <Card title={`On ${node}`}><Show of={list}>{({actors}) => <>
      <div class="tabs">{actors.filter(one => one.status).map(one =>
        <a href={link("actors", {node, name: one.name})} aria-current={one.name === name && "page"}>{one.name}</a>)}</div>
      {actors.some(one => !one.status) && <small>These report no state: {actors.filter(one => !one.status).map(one => one.name).join(", ")}.</small>}
    </>}</Show></Card>
    <Card title={<Text of={name ?? "State"}/>}>
      {name ? <Show of={state}>{text => <Lines of={text || "All its values are zero."}/>}</Show> : <p class="empty">Choose an actor to follow its state.</p>}
    </Card>
  </div></Page>;
}
