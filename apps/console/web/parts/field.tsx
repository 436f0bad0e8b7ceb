// One field of a form, and the checks of its value.
import type {VNode} from "preact";
import {useId} from "preact/hooks";
import {visible} from "../format";
import {useOnce} from "../hooks";
import {bytesIn, exactSize, wholeNumber} from "../inputs";
import type {Fields} from "../signing";

/** An object maps each value to its label. */
export type Choices = string[] | Fields;

export interface Field {
  label: string, value?: string, lines?: number, secret?: boolean, optional?: boolean, hint?: string, help?: string,
  choices?: Choices | (() => Promise<Choices>),
  /** Loads values that the browser proposes. Others are allowed too. */
  suggestions?: () => Promise<string[]>,
  /** A checkbox, whose value is "yes" or empty. */
  check?: boolean | "required",
  /** With `least`, it takes a whole number. */
  least?: number, most?: number,
  /** A date and time in the browser's zone. */
  time?: boolean,
  /** Corrects or refuses a value that the user has changed. */
  clean?: (text: string, values: Fields) => string,
  /** Throws if such a value cannot work in this cluster. */
  verify?: (text: string, values: Fields) => Promise<unknown>,
  /** While it returns false, the field is hidden. */
  when?: (values: Fields) => unknown,
}

export const sizeField = (label: string): Field => ({label, optional: true, hint: "no limit, or a size such as 500 GiB", clean: text => exactSize(bytesIn(text))});
export const countField = (label: string): Field => ({label, optional: true, hint: "no limit", least: 0, most: Number.MAX_SAFE_INTEGER});

export const choicesOf = ({choices}: Field): [string, string][] =>
  Array.isArray(choices) ? choices.map(one => [one, one]) : typeof choices === "object" ? Object.entries(choices) : [];

/** An untouched value stays exactly as it is. */
export function cleanValue(of: Field, typed: string, initial: string, values: Fields): string {
  if (of.check === "required" && !typed) throw new Error("Confirm this first.");
  if (of.check || of.choices) return typed;
  if (!typed.trim() && !of.optional) throw new Error("This is missing.");
  if (typed === initial || of.secret || of.lines) return typed;
  const text = typed.trim();
  if (text && of.least !== undefined) return wholeNumber(text, of.least, of.most ?? 2 ** 31 - 1);
  return text && (of.clean?.(text, values) ?? text);
}

const Suggestions = ({id, load}: {id: string, load: () => Promise<string[]>}): VNode =>
  <datalist id={id}>{useOnce(load).data?.map(one => <option value={one}/>)}</datalist>;

export function Input({name, of, value, set}: {name: string, of: Field, value: string, set: (value: string) => void}): VNode {
  const common = {name, value, onInput: (event: Event) => set((event.currentTarget as HTMLInputElement).value)};
  const help = of.help && <small>{of.help}</small>, list = useId();
  if (of.check) return <label class="check">
    <input type="checkbox" name={name} checked={!!value} onInput={event => set(event.currentTarget.checked ? "yes" : "")}/>{of.label}{help}
  </label>;
  return <label>{of.label}
    {of.choices ? <select {...common}>{choicesOf(of).map(([one, label]) => <option value={one}>{visible(label)}</option>)}</select>
      : of.lines ? <textarea {...common} rows={of.lines} spellcheck={false}/>
        : of.secret ? <input {...common} type="password"/>
          : of.time ? <input {...common} type="datetime-local" step="1"/>
            : <input {...common} type="text" spellcheck={false} autocomplete="off" placeholder={of.hint} list={of.suggestions && list}
              inputMode={of.least === undefined ? undefined : "numeric"}/>}
    {of.suggestions && <Suggestions id={list} load={of.suggestions}/>}{help}
  </label>;
}
