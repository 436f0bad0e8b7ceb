// Orders that move data, and their progress.
import type {VNode} from "preact";
import {get, post} from "../api";
import {bytes, command, duration, plural, reason} from "../format";
import {useLoaded, type Loaded} from "../hooks";
import {Action} from "./action";
import type {Plan} from "./form";
import {Notice} from "./widgets";

interface Layout {
  plan: string, changes: string[], members: {name: string, state: string}[], handover: string, troubles: string[],
  sets_to_move: number, partitions_to_move: number, bytes_to_move: number, seconds: number,
}
type OrderProps = {of: "node", verb: "drain" | "resume" | "remove", name: string} | {of: "partition", verb: "split" | "merge", name: number};

export const useLayout = (): Loaded<Layout> => useLoaded(() => get<Layout>("/layout"), 5000);

const amount = (of: Layout): string => `${plural(of.partitions_to_move, "partition")} and ${plural(of.sets_to_move, "replica set")} have to move: ` +
  `${bytes(of.bytes_to_move)} in about ${duration(1000 * of.seconds)}.`;

/** The cluster refuses the order if its plan is no longer the one that was shown. */
export function Order(props: OrderProps): VNode | null {
  const {of, verb, name} = props, label = verb[0].toUpperCase() + verb.slice(1), order = {action: verb.toUpperCase(), [of]: name};
  const plan = async (): Promise<Plan> => {
    const found = await post<Layout>("/layout", {...order, only_plan: true});
    return {id: found.plan, shown: <>{found.changes.map(one => <p>{one}</p>)}{found.sets_to_move + found.partitions_to_move > 0 && <p>{amount(found)}</p>}</>};
  };
  return <Action form={props.of === "node" ? `node.${props.verb}` : `partition.${props.verb}`} label={label} title={`${label} the ${of} ${name}`} danger plan={plan}
    command={() => command(of, verb, "FILE", name)}
    run={(_, run) => post("/layout", {...order, plan: run.plan}).then(() => `The cluster has begun to ${verb} the ${of} ${name}.`, failure => {
      throw reason(failure).includes("--plan") ? new Error("The cluster has changed since this plan was made, so nothing was done. Show the new plan.") : failure;
    })}/>;
}

export function Moves({of: {data, error}}: {of: Loaded<Layout>}): VNode {
  const lines = error ? [`The state of moves is unknown: ${error}`]
    : [data && data.sets_to_move + data.partitions_to_move > 0 && amount(data), data?.handover, ...data?.troubles ?? []];
  return <>{lines.filter(Boolean).map(line => <Notice tone="warn">{line}</Notice>)}</>;
}
