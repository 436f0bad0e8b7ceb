// The parts that pages are made of.
import type {ComponentChildren, VNode} from "preact";
import {getCluster, type NodeView, type Report} from "../api";
import {bytes, duration, link, percent, visible} from "../format";
import {useLoaded, type Loaded} from "../hooks";

export type Tone = "ok" | "warn" | "bad" | "accent" | "other" | "quiet";
interface Parent {children?: ComponentChildren}
interface Titled extends Parent {title?: ComponentChildren, actions?: ComponentChildren}

const tones: Record<string, Tone> = {ok: "ok", ready: "ok", serving: "ok", home: "ok", joined: "ok", down: "bad", unreachable: "bad", error: "bad", info: "quiet", removed: "quiet",
  spare: "quiet", active: "ok", deleted: "quiet", inactive: "quiet"};
export const toneOf = (state: string): Tone => tones[state] ?? "warn";

export const Badge = ({tone, children}: Parent & {tone: Tone}): VNode => <span class={`badge ${tone}`}>{children}</span>;
export const State = ({of}: {of: string}): VNode => <Badge tone={toneOf(of)}>{of}</Badge>;
export const NodeState = ({of}: {of: NodeView}): VNode => <State of={of.state === "ready" && of.troubles.length > 0 ? "in trouble" : of.state}/>;
export const Notice = ({tone, children}: Parent & {tone: Tone}): VNode => <p class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>{children}</p>;
/** Shows text that a user has chosen. */
export const Text = ({of}: {of: string}): VNode => <bdi class="text">{visible(of)}</bdi>;
export const Lines = ({of}: {of: string}): VNode => <pre>{of.replace(/[^\n\r\t]+/g, visible)}</pre>;

export const Page = ({title, actions, children}: Titled): VNode =>
  <><header><h1>{title}</h1><div class="row">{actions}</div></header>{children}</>;
export const Card = ({title, actions, children}: Titled): VNode =>
  <section class="card">{title && <header><h2>{title}</h2><div class="row">{actions}</div></header>}{children}</section>;
export const Figure = ({name, value, note, tone}: {name: string, value: string, note?: string, tone?: Tone}): VNode =>
  <div class={`card ${tone ?? ""}`}><span class="muted">{name}</span><b>{value}</b><small>{note}</small></div>;

/** `of` maps each label to its link. */
export const Tabs = ({of, chosen}: {of: Record<string, string>, chosen: string}): VNode =>
  <div class="tabs">{Object.entries(of).map(([label, href]) => <a href={href} aria-current={label === chosen && "page"}>{label}</a>)}</div>;

/** All numbers are fractions of the width. */
export function Meter({value, from = 0, marks = [], tone = "accent"}: {value: number, from?: number, marks?: number[], tone?: Tone}): VNode {
  const at = (part: number): string => `${100 * Math.max(0, Math.min(part || 0, 1))}%`;
  return <div class={`meter ${tone}`} aria-hidden>
    <i style={{left: at(from), width: at(Math.min(value, 1 - from))}}/>{marks.map(mark => <u style={{left: at(mark)}}/>)}
  </div>;
}

export interface Space {capacity: number, room: number}

/** Whatever new data cannot use counts as taken. */
export const takenPart = ({capacity, room}: Space): number => 1 - Math.min(room / capacity, 1);
export const spaceTone = (part: number): Tone => part >= 0.9 ? "bad" : part >= 0.8 ? "warn" : "accent";
export const SpaceMeter = ({of}: {of: Space}): VNode =>
  <div class="space"><Meter value={takenPart(of)} tone={spaceTone(takenPart(of))}/><small>{percent(takenPart(of))} of {bytes(of.capacity)}</small></div>;

interface TableProps<T> {
  rows: T[], columns: Record<string, (row: T) => ComponentChildren>, empty?: string,
  /** A table with actions needs it, so that the focus stays with its row. */
  id?: (row: T) => string | number,
  /** Replaces the names of some columns in the heading. */
  headings?: Record<string, ComponentChildren>,
}

export function Table<T>({rows, columns, empty = "There are none.", id, headings}: TableProps<T>): VNode {
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  return <div class="scroll"><table>
    <thead><tr>{Object.keys(columns).map(name => <th>{headings?.[name] ?? name}</th>)}</tr></thead>
    <tbody>{rows.map((row, index) => <tr key={id?.(row) ?? index}>{Object.values(columns).map(cell => <td>{cell(row)}</td>)}</tr>)}</tbody>
  </table></div>;
}

/** Data from before a failure stay visible, and are marked as old. */
export function Show<T>({of, children}: {of: Loaded<T>, children: (data: T) => ComponentChildren}): VNode {
  return <>
    {of.error && <Notice tone="bad">{visible(of.error)}{of.at && ` These data are ${duration(Date.now() - of.at)} old.`}</Notice>}
    {of.data !== undefined ? <div class={of.error ? "stack old" : "stack"}>{children(of.data)}</div> : !of.error && <p class="empty" aria-busy>Loading…</p>}
  </>;
}

export function Silent({among}: {among: Report<unknown>[]}): VNode {
  const names = among.filter(one => one.error).map(one => one.node);
  return <>{names.length > 0 && <Notice tone="warn">These figures lack {names.join(", ")}, which gave no answer.</Notice>}</>;
}

export function NodeChoice({page, node}: {page: string, node: string}): VNode {
  const names = useLoaded(getCluster).data?.view.nodes.map(one => one.name) ?? [node];
  return <select aria-label="Node" value={node} onChange={event => { location.hash = link(page, {node: event.currentTarget.value}); }}>
    {names.map(name => <option key={name} value={name}>{name}</option>)}
  </select>;
}
