// A button that asks before it changes something.
import type {ComponentChildren, VNode} from "preact";
import {useLayoutEffect, useRef, useState} from "preact/hooks";
import {reason, visible} from "../format";
import {reloadAll} from "../hooks";
import {session} from "../session";
import type {Fields} from "../signing";
import {Lines, Notice} from "./widgets";

export interface Field {label: string, value?: string, choices?: string[], lines?: number, secret?: boolean, optional?: boolean, hint?: string}

interface FormProps {
  label: string, fields?: Record<string, Field>, danger?: boolean, disabled?: boolean, children?: ComponentChildren, cancel?: () => void,
  /** Returns the command that does the same. */
  command?: (values: Fields) => string,
  /** A string in the result is shown to the user. */
  run: (values: Fields) => Promise<unknown>,
}

function Input({name, of, value, set}: {name: string, of: Field, value: string, set: (value: string) => void}): VNode {
  const common = {name, value, required: !of.optional, onInput: (event: Event) => set((event.currentTarget as HTMLInputElement).value)};
  return <label>{of.label}
    {of.choices ? <select {...common}>{of.choices.map(one => <option>{one}</option>)}</select>
      : of.lines ? <textarea {...common} rows={of.lines} spellcheck={false}/>
        : of.secret ? <input {...common} type="password"/> : <input {...common} type="text" spellcheck={false} placeholder={of.hint}/>}
  </label>;
}

export function Form({label, fields = {}, danger, disabled, children, cancel, command, run}: FormProps): VNode {
  const [values, setValues] = useState(() => Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, one.value ?? one.choices?.[0] ?? ""])));
  const [state, setState] = useState<{busy?: boolean, error?: string, result?: string}>({});
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setState({busy: true});
    try {
      const result = await run(values);
      if (typeof result === "string") setState({result}); else cancel?.();
    } catch (failure) {
      setState({error: reason(failure)});
    }
    reloadAll();
  };
  if (state.result) return <><Lines of={state.result}/><div><button onClick={cancel}>Close</button></div></>;
  return <form class="stack" onSubmit={submit}>
    {children}
    {Object.entries(fields).map(([name, of]) => <Input name={name} of={of} value={values[name]} set={value => setValues(all => ({...all, [name]: value}))}/>)}
    {command && <Lines of={command(values)}/>}
    {state.error && <Notice tone="bad">{visible(state.error)}</Notice>}
    <div class="row">
      {cancel && <button type="button" onClick={cancel}>Cancel</button>}
      <button class={danger ? "filled bad" : "filled accent"} disabled={disabled || state.busy}>{label}</button>
    </div>
  </form>;
}

export function Dialog({label, title, children}: {label: string, title?: string, children: (close: () => void) => VNode}): VNode {
  const [isOpen, setOpen] = useState(false), dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), [isOpen]);
  return <>
    <button onClick={() => setOpen(true)}>{label}</button>
    {isOpen && <dialog ref={dialog} aria-label={label} onClose={() => setOpen(false)}>
      <div class="stack"><h2>{visible(title ?? label)}</h2>{children(() => dialog.current?.close())}</div>
    </dialog>}
  </>;
}

/** An action with a command is an operator's, and a session that only reads does not see it. */
export function Action({title, ...form}: FormProps & {title?: string}): VNode | null {
  return form.command && !session.mayChange ? null : <Dialog label={form.label} title={title}>{close => <Form {...form} cancel={close}/>}</Dialog>;
}
