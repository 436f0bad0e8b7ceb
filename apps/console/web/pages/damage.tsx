// The lost objects and the scrubs.
import type {VNode} from "preact";
import {get, post} from "../api";
import {bytes, command, count, moment} from "../format";
import {useLoaded} from "../hooks";
import {Action} from "../parts/action";
import {Badge, Card, Notice, Page, Show, Table, Text} from "../parts/widgets";

interface Loss {
  target: {key: string, inode: number}, bucket: string, version: number, path: string, size: number, lost_bytes: number,
  found_ms: number, accepted: boolean, in_standby: boolean,
}
interface Progress {buckets_done: number, buckets: number, objects: number, bytes: number, lost: number, unchecked: number, done: boolean}
interface Scrub {bucket: string, deep: boolean, started_ms: number, progress: Progress | null}
interface Report {counts: {lost: number, accepted: number, overflowed: boolean}, losses: Loss[], scrubs: Scrub[], next: string}

const decoded = (base64: string): string => new TextDecoder().decode(Uint8Array.from(atob(base64), one => one.charCodeAt(0)));
const nameOf = (one: Loss): string => one.target.inode ? decoded(one.path) || "(a file without a name)" : decoded(one.target.key);

export function Damage(): VNode {
  const scrub = <Action form="scrub.start" label="Scrub the cluster" title="Scrub the cluster" command={() => command("scrub", "FILE", "--detach")}
    run={() => post("/v1/damage", {action: "SCRUB"}).then(() => "The scrub has begun. This page shows its progress.")}>
    <p>The cluster checks in the background that every object and file can be read.</p>
  </Action>;
  return <Page title="Damage" actions={scrub}>
    <Show of={useLoaded(() => get<Report>("/v1/damage"), 3000)}>{({counts, losses, scrubs, next}) => <>
      {counts.lost > 0 && <Notice tone="bad">Lost objects and files: {count(counts.lost)}. Bring a disk back, restore them with
        <code> dunlin restore FILE ARCHIVE --damaged</code>, or accept the loss with <code>dunlin damage FILE --accept</code>.</Notice>}
      {counts.overflowed && <Notice tone="bad">The list is full, and more objects are lost.</Notice>}
      <Card title="Lost objects"><Table rows={losses} empty="No object or file is known to be lost." columns={{
        "Bucket": one => one.in_standby ? `${one.bucket} (standby)` : one.bucket,
        "Key or path": one => <Text of={nameOf(one)}/>,
        "Version": one => one.version ? one.version.toString(16).padStart(16, "0") : "–",
        "Lost": one => `${bytes(one.lost_bytes)} of ${bytes(one.size)}`,
        "Found": one => moment(one.found_ms),
        "State": one => one.accepted ? <Badge tone="quiet">accepted</Badge> : <Badge tone="bad">lost</Badge>,
      }}/>{next && <p>These are the first {count(losses.length)}. <code>dunlin damage FILE</code> lists all.</p>}</Card>
      <Card title="Scrubs"><Table rows={scrubs} empty="No scrub has run yet." columns={{
        "Of": one => `${one.bucket || "the cluster"}${one.deep ? " (deep)" : ""}`,
        "Started": one => moment(one.started_ms),
        "Progress": ({progress}) => progress?.done ? "ended" : progress ? `${progress.buckets_done} of ${progress.buckets} buckets` : "starting",
        "Checked": ({progress}) => `${count(progress?.objects ?? 0)} (${bytes(progress?.bytes ?? 0)})`,
        "Lost": ({progress}) => count(progress?.lost ?? 0),
        "Without an answer": ({progress}) => count(progress?.unchecked ?? 0),
      }}/></Card>
    </>}</Show>
  </Page>;
}
