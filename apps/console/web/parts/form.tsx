// The form behind every change. It keeps the rules of docs/console.md#dialogs, so that no page has to.
import type {ComponentChildren, VNode} from "preact";
import {useEffect, useLayoutEffect, useRef, useState} from "preact/hooks";
import {reason, visible} from "../format";
import {edits, type ActionName, type AdditionName, type EditName} from "../forms";
import {reloadAll, useOnce, work} from "../hooks";
import type {Fields} from "../signing";
import {choicesOf, cleanValue, Input, type Field} from "./field";
import {Lines, Notice, Show} from "./widgets";

export interface Progress {say: (text: string) => void, signal: AbortSignal}
/** `id` lets the cluster carry out only the plan that was shown. */
export interface Plan {shown: ComponentChildren, id?: string, isEmpty?: boolean}
/** `before` is what `read` has returned. */
export interface Run extends Progress {before: Fields, plan?: string}
/** A result that stays in the dialog until the user closes it. */
export class Kept {
  constructor(readonly sentence: string, readonly text = "") {}
}

interface Common {
  label: string, danger?: boolean, fields?: Record<string, Field>,
  children?: ComponentChildren | ((values: Fields) => ComponentChildren),
  /** Returns the fields' current values, and whatever else the form relies on. The form is refused if they change while it is open. */
  read?: () => Promise<Fields>,
  /** The user must see it before the form runs. */
  plan?: (values: Fields, progress: Progress) => Promise<Plan>,
  /** `run` watches its signal, and the user can fire that. */
  stoppable?: boolean,
  /** Returns the command that does the same. */
  command?: (values: Fields) => string,
  /** It may return a sentence that says what happened, or `Kept`. */
  run: (values: Fields, run: Run) => Promise<unknown>,
}
/** Returns a sentence if the form would replace something. */
export type Conflict = ((values: Fields) => Promise<string | false | undefined>) | "refused by the node";
export type FormProps = Common & ({form: EditName, read: Common["read"] & object} | {form: AdditionName, conflict: Conflict} | {form: ActionName});

/** The dialog that has the form. */
export interface Host {cancel: () => void, hold: (isHeld: boolean) => void, finish: (result: unknown) => void}
interface Opened {before: Fields, fields: Record<string, Field>}
interface State {step?: "planning" | "running", progress?: string, error?: string, plan?: Plan & {of: string}}

/** Does the work, and undoes an earlier step if it fails. `remains` says what is left if that fails too. */
export async function orUndo<T>(work: () => Promise<T>, undo: (failure: unknown) => Promise<unknown>, remains: string): Promise<T> {
  try {
    return await work();
  } catch (failure) {
    throw new Error(`${reason(failure)} ${await undo(failure).then(() => "Nothing was changed.", () => remains)}`, {cause: failure});
  }
}

/** A list of choices always has the current value. */
async function open({read, fields = {}}: FormProps): Promise<Opened> {
  const before = await read?.() ?? {};
  const loaded = Object.entries(fields).map(async ([name, one]): Promise<[string, Field]> => {
    const choices = typeof one.choices === "function" ? await one.choices() : one.choices, known = choicesOf({...one, choices});
    const lacksCurrent = choices && before[name] && !known.some(([value]) => value === before[name]);
    return [name, {...one, choices: lacksCurrent ? {[before[name]]: before[name], ...Object.fromEntries(known)} : choices}];
  });
  return {before, fields: Object.fromEntries(await Promise.all(loaded))};
}

const about = ({label}: Field) => (failure: unknown): never => { throw new Error(`${label.replace(/\.$/, "")}: ${reason(failure)}`, {cause: failure}); };

function OpenForm({props, host, before, fields}: Opened & {props: FormProps, host?: Host}): VNode {
  const [initial] = useState((): Fields =>
    ({...Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, one.value ?? choicesOf(one)[0]?.[0] ?? ""])), ...before}));
  const [entered, setEntered] = useState(initial), [state, setState] = useState<State>({});
  const stop = useRef<AbortController | null>(null), element = useRef<HTMLFormElement>(null);
  const shown = Object.entries(fields).filter(([, one]) => !one.when || one.when(entered)), isEdit = (edits as readonly string[]).includes(props.form);

  /** A field that the user has hidden becomes empty. One that was hidden from the start keeps what was read. */
  const valuesOf = (failed: (of: Field) => (failure: unknown) => void): Fields => {
    const values = {...entered};
    for (const [name, one] of Object.entries(fields)) {
      try {
        values[name] = !one.when || one.when(entered) ? cleanValue(one, entered[name], initial[name], entered) : one.when(initial) ? "" : before[name] ?? "";
      } catch (failure) {
        failed(one)(failure);
      }
    }
    return values;
  };
  const preview = valuesOf(() => () => {}), plan = state.plan?.of === JSON.stringify(preview) ? state.plan : undefined;

  const proceed = async (signal: AbortSignal): Promise<State> => {
    const values = valuesOf(about), changed = shown.filter(([name]) => values[name] !== initial[name]);
    if (isEdit && changed.length === 0) {
      host?.finish("Nothing was changed.");
      return {};
    }
    const step = props.plan && !plan ? "planning" : "running", say = (progress: string): void => setState({step, plan, progress});
    setState({step, plan});
    host?.hold(step === "running");
    for (const [name, one] of changed) if (values[name]) await one.verify?.(values[name], values).catch(about(one));
    if (props.plan && !plan) return {plan: {...await props.plan(values, {say, signal}), of: JSON.stringify(values)}};
    const conflict = "conflict" in props && typeof props.conflict === "function" && await props.conflict(values);
    if (conflict) throw new Error(conflict);
    try {
      if (props.read && JSON.stringify(await props.read()) !== JSON.stringify(before))
        throw new Error("Somebody has changed this since you opened the dialog, so nothing was done. Open it again to see the new state.");
      if (signal.aborted) throw new Error("You have stopped it before it began.");
      const result = await props.run(values, {before, plan: plan?.id, say, signal});
      host?.finish(result);
      return {};
    } finally {
      reloadAll();
    }
  };
  const submit = async (event?: Event): Promise<void> => {
    event?.preventDefault();
    if (stop.current || plan?.isEmpty) return;
    stop.current = new AbortController();
    work.running++;
    const next = await proceed(stop.current.signal).catch((failure): State => ({error: reason(failure)}));
    work.running--;
    stop.current = null;
    if (next.error) host?.hold(false);
    setState(next);
  };

  useEffect(() => {
    if (props.plan && shown.length === 0) void submit();
    return () => stop.current?.abort();
  }, []);
  useLayoutEffect(() => {
    if (host && !state.step && !element.current?.contains(document.activeElement))
      element.current?.querySelector<HTMLElement>("input, select, textarea, button")?.focus();
  }, [state.step]);
  useEffect(() => element.current?.querySelector(".outcome")?.scrollIntoView({block: "nearest"}), [state.error, plan]);

  const isRunning = state.step === "running", needsPlan = props.plan && !plan;
  return <form ref={element} class="stack" data-form={props.form} aria-busy={state.step && true} onSubmit={submit}>
    {typeof props.children === "function" ? props.children(preview) : props.children}
    {shown.map(([name, of]) => <Input key={name} name={name} of={of} value={entered[name]} set={value => setEntered(all => ({...all, [name]: value}))}/>)}
    {props.command && <Lines of={props.command(preview)}/>}
    {(plan || state.progress || state.error) && <div class="stack outcome">
      {plan?.shown}
      {state.progress && <Notice tone="accent">{visible(state.progress)}</Notice>}
      {state.error && <Notice tone="bad">{visible(state.error)}</Notice>}
    </div>}
    <div class="row buttons">
      {isRunning && props.stoppable ? <button type="button" onClick={() => stop.current?.abort()}>Stop</button>
        : host && <button type="button" disabled={isRunning} onClick={host.cancel}>Cancel</button>}
      <button type="submit" class={props.danger && !needsPlan ? "filled bad" : "filled accent"} aria-disabled={!!state.step || plan?.isEmpty}>
        {needsPlan ? "Show plan" : isEdit ? "Save" : props.label}
      </button>
    </div>
  </form>;
}

function LoadedForm({props, host}: {props: FormProps, host?: Host}): VNode {
  const opened = useOnce(() => open(props));
  return opened.data ? <OpenForm props={props} host={host} {...opened.data}/>
    : <><Show of={opened}>{() => null}</Show>{host && <div class="row"><button onClick={host.cancel}>Cancel</button></div>}</>;
}

export function Form({host, ...given}: FormProps & {host?: Host}): VNode {
  const props = given as FormProps, {read, fields = {}} = props;
  return read || Object.values(fields).some(one => typeof one.choices === "function") ? <LoadedForm props={props} host={host}/>
    : <OpenForm props={props} host={host} before={{}} fields={fields}/>;
}
