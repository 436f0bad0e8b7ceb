// A button that asks before it changes something, and the one dialog of the console.
import type {VNode} from "preact";
import {useEffect, useLayoutEffect, useRef, useState} from "preact/hooks";
import {visible} from "../format";
import {navigations} from "../forms";
import {session} from "../session";
import {Copy} from "./copy";
import {Form, Kept, type FormProps, type Host} from "./form";
import {announce} from "./results";
import {Lines} from "./widgets";

/** The title says what will be done, and to what. */
export type ActionProps = FormProps & {title: string, primary?: boolean};

let openDialog: (props: ActionProps) => void;

// The second click of a double click would hit whatever a button has brought up. The lab's buttons are meant to be repeated.
let beganOnButton = false;
addEventListener("click", event => {
  if (event.detail === 1) beganOnButton = !!(event.target as Element).closest("button:not(.toolbar *)");
  if (event.detail < 2 || !beganOnButton) return;
  event.preventDefault();
  event.stopPropagation();
}, {capture: true});

function Dialog({props, closed}: {props: ActionProps, closed: () => void}): VNode {
  const dialog = useRef<HTMLDialogElement>(null), isHeld = useRef(false), [kept, setKept] = useState<Kept>();
  const close = (): void => {
    isHeld.current = false;
    dialog.current?.close();
    closed();
  };
  const host: Host = {
    cancel: close,
    hold: value => { isHeld.current = value; },
    finish: result => {
      isHeld.current = result instanceof Kept && !!result.text;
      if (result instanceof Kept) return setKept(result);
      close();
      if (!(navigations as readonly string[]).includes(props.form)) announce(typeof result === "string" ? result : `Done: ${props.title}.`);
    },
  };
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(() => { if (kept) dialog.current?.querySelector("button")?.focus(); }, [kept]);
  useEffect(() => {
    const end = new AbortController();
    addEventListener("hashchange", () => isHeld.current || close(), {signal: end.signal});
    addEventListener("beforeunload", event => isHeld.current && event.preventDefault(), {signal: end.signal});
    return () => end.abort();
  }, []);
  // A browser closes a dialog at the second Escape, whatever the page wants.
  return <dialog ref={dialog} aria-label={props.title} onCancel={event => isHeld.current && event.preventDefault()}
    onClose={() => isHeld.current ? dialog.current?.showModal() : closed()}>
    <div class="stack">
      <h2>{visible(props.title)}</h2>
      {!kept ? <Form {...props} host={host}/> : <>
        <p role="status">{visible(kept.sentence)}</p>
        {kept.text && <Lines of={kept.text}/>}
        <div class="row">{kept.text && <Copy text={() => kept.text}/>}<button onClick={close}>Close</button></div>
      </>}
    </div>
  </dialog>;
}

/** It lies outside the page, and keeps what the button had at the click. Neither a poll nor Back can change or end its work. */
export function Dialogs(): VNode | null {
  const [opened, setOpened] = useState<ActionProps | null>(null);
  openDialog = setOpened;
  return opened && <Dialog props={opened} closed={() => setOpened(now => now === opened ? null : now)}/>;
}

/** An action with a command is an operator's, and a session that only reads does not see it. */
export function Action(props: ActionProps): VNode | null {
  const open = (): void => {
    announce("");
    openDialog({...props});
  };
  return props.command && !session.mayChange ? null
    : <button type="button" class={props.primary ? "filled accent" : ""} data-opens={props.form} onClick={open}>{props.label}</button>;
}
