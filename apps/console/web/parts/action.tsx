// A button that asks before it changes something.
import type {ComponentChildren, VNode} from "preact";
import {useEffect, useId, useLayoutEffect, useRef, useState} from "preact/hooks";
import {reason, visible} from "../format";
import {reloadAll, useLoaded} from "../hooks";
import {session} from "../session";
import type {Fields} from "../signing";
import {Copy} from "./copy";
import {Lines, Notice} from "./widgets";

export interface Field {
  label: string, value?: string, lines?: number, secret?: boolean, optional?: boolean, hint?: string, help?: string,
  /** An object maps each value to its label. */
  choices?: string[] | Fields,
  /** Loads values that the browser proposes. Others are allowed too. */
  suggestions?: () => Promise<string[]>,
  /** A checkbox, whose value is "yes" or empty. */
  check?: boolean,
  /** A whole number of at least this value. */
  least?: number,
  /** While it returns false, the field is hidden and its value is empty. */
  when?: (values: Fields) => unknown,
}
/** For long actions. The signal fires when the user closes the dialog. */
export interface Progress {say: (text: string) => void, signal: AbortSignal}

interface FormProps {
  label: string, fields?: Record<string, Field>, danger?: boolean, disabled?: boolean, children?: ComponentChildren, cancel?: () => void,
  /** Returns the command that does the same. */
  command?: (values: Fields) => string,
  /** A string in the result is shown to the user. */
  run: (values: Fields, progress: Progress) => Promise<unknown>,
}

const choicesOf = ({choices = []}: Field): [string, string][] => Array.isArray(choices) ? choices.map(one => [one, one]) : Object.entries(choices);

const Suggestions = ({id, load}: {id: string, load: () => Promise<string[]>}): VNode =>
  <datalist id={id}>{useLoaded(load).data?.map(one => <option value={one}/>)}</datalist>;

function Input({name, of, value, set}: {name: string, of: Field, value: string, set: (value: string) => void}): VNode {
  const common = {name, value, required: !of.optional, onInput: (event: Event) => set((event.currentTarget as HTMLInputElement).value)};
  const help = of.help && <small>{of.help}</small>, list = useId();
  if (of.check) return <label class="check">
    <input type="checkbox" name={name} checked={!!value} onInput={event => set(event.currentTarget.checked ? "yes" : "")}/>{of.label}{help}
  </label>;
  return <label>{of.label}
    {of.choices ? <select {...common} required={false}>{choicesOf(of).map(([one, label]) => <option value={one}>{label}</option>)}</select>
      : of.lines ? <textarea {...common} rows={of.lines} spellcheck={false}/>
        : of.secret ? <input {...common} type="password"/>
          : of.least !== undefined ? <input {...common} type="number" min={of.least} placeholder={of.hint}/>
            : <input {...common} type="text" spellcheck={false} placeholder={of.hint} list={of.suggestions && list}/>}
    {of.suggestions && <Suggestions id={list} load={of.suggestions}/>}{help}
  </label>;
}

export function Form({label, fields = {}, danger, disabled, children, cancel, command, run}: FormProps): VNode {
  const [entered, setEntered] = useState(() => Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, one.value ?? choicesOf(one)[0]?.[0] ?? ""])));
  const [state, setState] = useState<{busy?: boolean, progress?: string, error?: string, result?: string}>({});
  const [closing] = useState(() => new AbortController());
  useEffect(() => () => closing.abort(), []);
  const shown = Object.entries(fields).filter(([, one]) => !one.when || one.when(entered));
  const values = Object.fromEntries(Object.keys(fields).map(name => [name, shown.some(([one]) => one === name) ? entered[name] ?? "" : ""]));
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setState({busy: true});
    try {
      const result = await run(values, {say: progress => setState({busy: true, progress}), signal: closing.signal});
      if (typeof result === "string") setState({result}); else cancel?.();
    } catch (failure) {
      setState({error: reason(failure)});
    }
    reloadAll();
  };
  const {result} = state;
  if (result) return <><Lines of={result}/><div class="row"><button onClick={cancel}>Close</button><Copy text={() => result}/></div></>;
  return <form class="stack" onSubmit={submit}>
    {children}
    {shown.map(([name, of]) => <Input key={name} name={name} of={of} value={values[name]} set={value => setEntered(all => ({...all, [name]: value}))}/>)}
    {state.progress && <Notice tone="accent">{state.progress}</Notice>}
    {command && <Lines of={command(values)}/>}
    {state.error && <Notice tone="bad">{visible(state.error)}</Notice>}
    <div class="row">
      {cancel && <button type="button" onClick={cancel}>Cancel</button>}
      <button class={danger ? "filled bad" : "filled accent"} disabled={disabled || state.busy}>{label}</button>
    </div>
  </form>;
}

export function Dialog({label, title, primary, children}: {label: string, title?: string, primary?: boolean, children: (close: () => void) => VNode}): VNode {
  const [isOpen, setOpen] = useState(false), dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), [isOpen]);
  return <>
    <button class={primary ? "filled accent" : ""} onClick={() => setOpen(true)}>{label}</button>
    {isOpen && <dialog ref={dialog} aria-label={label} onClose={() => setOpen(false)}>
      <div class="stack"><h2>{visible(title ?? label)}</h2>{children(() => dialog.current?.close())}</div>
    </dialog>}
  </>;
}

/** An action with a command is an operator's, and a session that only reads does not see it. */
export function Action({title, primary, ...form}: FormProps & {title?: string, primary?: boolean}): VNode | null {
  return form.command && !session.mayChange ? null : <Dialog label={form.label} title={title} primary={primary}>{close => <Form {...form} cancel={close}/>}</Dialog>;
}
