// Orders that move data, and their progress.
import type {VNode} from "preact";
import {get, post} from "../api";
import {bytes, command, duration} from "../format";
import {useLoaded, type Loaded} from "../hooks";
import {session} from "../session";
import {Dialog, Form} from "./action";
import {Notice, Show} from "./widgets";

interface Layout {
  plan: string, changes: string[], members: {name: string, state: string}[], handover: string, troubles: string[],
  sets_to_move: number, partitions_to_move: number, bytes_to_move: number, seconds: number,
}
interface OrderProps {label: string, title: string, order: object, words: (string | number)[]}

export const useLayout = (): Loaded<Layout> => useLoaded(() => get<Layout>("/layout"), 5000);

const amount = (of: Layout): string => `${of.partitions_to_move} partitions and ${of.sets_to_move} replica sets have to move: ` +
  `${bytes(of.bytes_to_move)} in about ${duration(1000 * of.seconds)}.`;

/** The cluster refuses the order if its plan is no longer the one that was shown. */
function Planned({label, order, words, close}: OrderProps & {close: () => void}): VNode {
  const plan = useLoaded(() => post<Layout>("/layout", {...order, only_plan: true}));
  return <Form label={label} danger cancel={close} disabled={!plan.data || !!plan.error} command={() => command(...words)}
    run={() => post("/layout", {...order, plan: plan.data?.plan})}>
    <Show of={plan}>{shown => <>{shown.changes.map(one => <p>{one}</p>)}{shown.sets_to_move + shown.partitions_to_move > 0 && <p>{amount(shown)}</p>}</>}</Show>
  </Form>;
}

export const Order = (props: OrderProps): VNode | null =>
  session.mayChange ? <Dialog label={props.label} title={props.title}>{close => <Planned {...props} close={close}/>}</Dialog> : null;

export function Moves({of: {data, error}}: {of: Loaded<Layout>}): VNode {
  const lines = error ? [`The state of moves is unknown: ${error}`]
    : [data && data.sets_to_move + data.partitions_to_move > 0 && amount(data), data?.handover, ...data?.troubles ?? []];
  return <>{lines.filter(Boolean).map(line => <Notice tone="warn">{line}</Notice>)}</>;
}
