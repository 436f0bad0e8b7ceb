// The cards for a bucket's settings that S3 describes in XML.
import type {ComponentChildren, VNode} from "preact";
import {configure, pathOf, settingOf} from "../aws";
import {useLoaded} from "../hooks";
import type {Fields} from "../signing";
import {isSame, treeOf, trees, xmlOf, type Tree} from "../xml";
import {Action, type Field} from "./action";
import {Card, Show, Table, Text} from "./widgets";

/** `name` is the subresource, and `root` the document's outermost element. */
export interface Setting {title: string, name: string, root: string, hasNoDelete?: boolean}

export interface RuleSetting extends Setting {
  /** The names of the elements that are rules. A new rule gets the first. */
  rules: string[],
  empty: string,
  fields: Record<string, Field>,
  note?: string,
  valuesOf: (rule: Tree) => Fields,
  /** `former` is the rule that is edited, or an empty one. `others` stay in the document. */
  ruleOf: (values: Fields, former: Tree, others: Tree[]) => Tree,
  columns: Record<string, (rule: Tree) => string>,
  /** Runs before a rule is stored, and returns elements for the top of the document. */
  prepare?: (values: Fields, stored: Tree) => Promise<Tree>,
}
interface Placed {bucket: string, mayChange: boolean}

export async function readSetting(bucket: string, {name}: Setting): Promise<Tree> {
  const xml = (await settingOf(pathOf(bucket), name))?.xml;
  return xml ? treeOf(xml.documentElement) : {};
}

/** An empty document removes the setting. */
export const writeSetting = (bucket: string, of: Setting, tree: Tree): Promise<void> =>
  configure(pathOf(bucket), of.name, isSame(tree, {}) && !of.hasNoDelete ? "" : xmlOf(of.root, tree));

export const withValues = (fields: Record<string, Field>, values: Fields): Record<string, Field> =>
  Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, {...one, value: values[name] ?? one.value}]));

interface CardProps extends Placed {of: Setting, actions: (stored: Tree) => ComponentChildren, children: (stored: Tree) => ComponentChildren}

export function SettingCard({bucket, mayChange, of, actions, children}: CardProps): VNode {
  const loaded = useLoaded(() => readSetting(bucket, of)), stored = loaded.data;
  const body = {label: "XML, as S3 defines it. An empty text removes it.", value: !stored || isSame(stored, {}) ? "" : xmlOf(of.root, stored), lines: 14, optional: true};
  return <Card title={of.title} actions={stored && mayChange && <>
    {actions(stored)}
    <Action label="Edit document" title={of.title} fields={{body}}
      run={values => values.body.trim() ? configure(pathOf(bucket), of.name, values.body) : writeSetting(bucket, of, {})}/>
  </>}><Show of={loaded}>{children}</Show></Card>;
}

interface Rule {kind: string, tree: Tree}
const rulesIn = (of: RuleSetting, stored: Tree): Rule[] => of.rules.flatMap(kind => trees(stored, kind).map(tree => ({kind, tree})));

/** Adds, replaces or removes one rule. It reads the document again, so that it keeps what others have changed meanwhile. */
async function changeRule(bucket: string, of: RuleSetting, former: Rule | null, values: Fields | null): Promise<void> {
  const stored = await readSetting(bucket, of), all = rulesIn(of, stored);
  const at = former ? all.findIndex(one => isSame(one.tree, former.tree)) : all.length;
  if (at < 0) throw new Error("Somebody has changed this rule meanwhile. Close the dialog to see its new state.");
  all.splice(at, 1);
  if (values) all.splice(at, 0, {kind: former?.kind ?? of.rules[0], tree: of.ruleOf(values, former?.tree ?? {}, all.map(one => one.tree))});
  const top = values && await of.prepare?.(values, stored);
  const rules = Object.fromEntries(of.rules.map(kind => [kind, all.filter(one => one.kind === kind).map(one => one.tree)]));
  await writeSetting(bucket, of, all.length > 0 ? {...stored, ...top, ...rules} : {});
}

export function RuleCard({bucket, mayChange, of, mayAdd = true}: Placed & {of: RuleSetting, mayAdd?: boolean}): VNode {
  // The form edits only a rule that it would not change by merely saving it.
  const fits = ({tree}: Rule): boolean => {
    try {
      return isSame(of.ruleOf(of.valuesOf(tree), tree, []), tree);
    } catch {
      return false;
    }
  };
  const note = of.note && <p class="muted">{of.note}</p>;
  return <SettingCard bucket={bucket} mayChange={mayChange} of={of} actions={() => mayAdd &&
    <Action label="Add rule" title={`${of.title}: add a rule`} fields={of.fields} run={values => changeRule(bucket, of, null, values)}>{note}</Action>}>
    {stored => <Table rows={rulesIn(of, stored)} id={one => JSON.stringify(one)} empty={of.empty} columns={{
      ...Object.fromEntries(Object.entries(of.columns).map(([name, cell]) => [name, (one: Rule) => <Text of={cell(one.tree)}/>])),
      "": rule => <div class="row">
        {!fits(rule) ? <small>The document has more.</small> : mayChange && <Action label="Edit" title={`${of.title}: edit a rule`}
          fields={withValues(of.fields, of.valuesOf(rule.tree))} run={values => changeRule(bucket, of, rule, values)}>{note}</Action>}
        {mayChange && <Action label="Remove" danger title="Remove this rule?" run={() => changeRule(bucket, of, rule, null)}/>}
      </div>,
    }}/>}
  </SettingCard>;
}
