// The settings that the cluster holds (docs/settings.md).
import {get, post} from "./api";
import {command} from "./format";
import {Kept} from "./parts/form";
import type {Fields} from "./signing";

/** A value is one line of TOML. */
export interface Setting {key: string, value: string, origin: string, time_ms: number, is_disputed: boolean, notes: string[]}
export interface SettingsReport {changes: string[], settings: Setting[], nodes: {name: string, is_current: boolean, troubles: string[]}[]}
interface TableForm {read: () => Promise<Fields>, command: (values: Fields) => string, run: (values: Fields) => Promise<string | Kept>}
export type KnownKeys = Partial<Record<string, {values: string, default: string}>>;

export const readSettings = (): Promise<SettingsReport> => get("/v1/settings");

/** A default such as "86400s" becomes "1d". */
const inLargestUnit = (value: string): string => value.replace(/^"([1-9]\d*)s"$/, (whole, seconds) => {
  const unit = Object.entries({d: 86_400, h: 3600, m: 60}).find(([, length]) => seconds % length === 0);
  return unit ? `"${seconds / unit[1]}${unit[0]}"` : whole;
});

/** Leaves out the names of tables, and the members of lists that are set as a whole. */
export async function knownKeys(): Promise<KnownKeys> {
  const all = Object.entries(await get<Record<string, {values: string, default: string}>>("/setting-keys"));
  return Object.fromEntries(all.filter(([key]) => !/^(oidc|ldap\.grant)\./.test(key) && !all.some(([other]) => other.startsWith(`${key}.`)))
    .map(([key, one]) => [key, {...one, default: inLargestUnit(one.default)}]));
}

export const troublesIn = ({nodes}: SettingsReport): string[] =>
  nodes.flatMap(({name, is_current, troubles}) => [...is_current ? [] : [`${name} has not confirmed these settings.`], ...troubles.map(one => `${name}: ${one}.`)]);

/** Returns the keys' values or defaults. */
export async function valuesOf(keys: string[]): Promise<string[]> {
  const [{settings}, known] = await Promise.all([readSettings(), knownKeys()]);
  return keys.map(key => settings.find(one => one.key === key)?.value || known[key]?.default || "");
}

/** An empty value returns its key to the default. The result stays open if a node does not follow. */
export async function changeSettings(wanted: Fields): Promise<string | Kept> {
  const keys = Object.keys(wanted), unset = keys.filter(key => !wanted[key]);
  const report = await post<SettingsReport>("/v1/settings", {set: Object.fromEntries(Object.entries(wanted).filter(one => one[1])), unset});
  const sentence = report.changes.length > 0 ? `Changed: ${report.changes.join("; ")}.` : "The cluster's values are unchanged.";
  const remarks = [...troublesIn(report), ...report.settings.filter(one => keys.includes(one.key)).flatMap(one => one.notes.map(note => `${one.key} ${note}`))];
  return remarks.length > 0 ? new Kept(sentence, remarks.join("\n")) : sentence;
}

export function settingsCommand(wanted: Fields): string {
  const keys = Object.keys(wanted), set = keys.filter(key => wanted[key]), unset = keys.filter(key => !wanted[key]);
  return [set.length > 0 && command("settings", "set", "FILE", ...set.map(key => `${key}=${wanted[key]}`)),
    unset.length > 0 && command("settings", "unset", "FILE", ...unset)].filter(Boolean).join("\n");
}

const unquoted = (value: string): string => value.startsWith('"') ? JSON.parse(value) : value.replace(/^'(.*)'$/, "$1");

interface TableOptions {
  /** The values of keys whose default the node does not tell. */
  otherwise?: Fields,
  /** The table needs this key, even if its text is empty. */
  required?: string,
}

/** Returns the parts of a form whose fields are those keys of the table that take text. It sends only what has changed. */
export function tableForm(table: string, names: string[], {otherwise = {}, required}: TableOptions): TableForm {
  const read = async (): Promise<Fields> => {
    const values = (await valuesOf(names.map(name => `${table}.${name}`))).map(unquoted);
    const all = Object.fromEntries(names.map((name, at) => [name, values[at] || (otherwise[name] ?? "")]));
    return {...all, stored: JSON.stringify(all)};
  };
  const changesIn = (values: Fields): Fields => Object.fromEntries(names
    .filter(name => values[name] !== JSON.parse(values.stored)[name] || (name === required && !values[name]))
    .map(name => [`${table}.${name}`, values[name] || name === required ? JSON.stringify(values[name]) : ""]));
  return {read, command: values => settingsCommand(changesIn(values)), run: values => changeSettings(changesIn(values))};
}
