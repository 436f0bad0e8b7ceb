// The cards for a bucket's settings that S3 describes in XML.
import type {ComponentChildren, VNode} from "preact";
import {configure, pathOf, settingOf} from "../aws";
import {useLoaded} from "../hooks";
import type {Fields} from "../signing";
import {isSame, treeOf, trees, xmlOf, type Tree} from "../xml";
import {Action} from "./action";
import type {Field} from "./field";
import {Card, Show, Table, Text} from "./widgets";

type RuleName = "lifecycle" | "cors" | "notification" | "replication";
/** `name` is the subresource, `root` the document's outermost element, and `noun` stands in the titles of dialogs. */
export interface Setting {title: string, noun: string, name: RuleName | "encryption" | "object-lock", root: string, hasNoDelete?: boolean}

export interface RuleSetting extends Setting {
  name: RuleName,
  /** The names of the elements that are rules. A new rule gets the first. */
  rules: string[],
  empty: string,
  fields: Record<string, Field>,
  note?: string,
  /** What happens when a rule is removed. */
  removal: string,
  valuesOf: (rule: Tree) => Fields,
  /** `former` is the rule that is edited, or an empty one. `others` stay in the document. */
  ruleOf: (values: Fields, former: Tree, others: Tree[]) => Tree,
  columns: Record<string, (rule: Tree) => string>,
  /** Prepares what a rule needs, and calls `write` with the elements for the top of the document. */
  store?: (values: Fields, stored: Tree, write: (top: Tree) => Promise<void>) => Promise<void>,
}
export interface Placed {bucket: string, mayChange: boolean}

export async function readSetting(bucket: string, {name}: Setting): Promise<Tree> {
  const xml = (await settingOf(pathOf(bucket), name))?.xml;
  return xml ? treeOf(xml.documentElement) : {};
}

/** An empty document removes the setting. */
export const writeSetting = (bucket: string, of: Setting, tree: Tree): Promise<void> =>
  configure(pathOf(bucket), of.name, isSame(tree, {}) && !of.hasNoDelete ? "" : xmlOf(of.root, tree));

interface CardProps extends Placed {of: Setting, actions: ComponentChildren, children: (stored: Tree) => ComponentChildren}

export function SettingCard({bucket, mayChange, of, actions, children}: CardProps): VNode {
  const loaded = useLoaded(() => readSetting(bucket, of));
  const read = async (): Promise<Fields> => {
    const stored = await readSetting(bucket, of);
    return {body: isSame(stored, {}) ? "" : xmlOf(of.root, stored)};
  };
  return <Card title={of.title} actions={loaded.data && mayChange && <>
    {actions}
    <Action form={`${of.name}.document`} label="Edit document" title={`Edit the ${of.noun} document of ${bucket}`} read={read}
      fields={{body: {label: "XML, as S3 defines it. An empty text removes it.", lines: 14, optional: true}}}
      run={values => values.body.trim() ? configure(pathOf(bucket), of.name, values.body) : writeSetting(bucket, of, {})}/>
  </>}><Show of={loaded}>{children}</Show></Card>;
}

interface Rule {kind: string, tree: Tree}
const rulesIn = (of: RuleSetting, stored: Tree): Rule[] => of.rules.flatMap(kind => trees(stored, kind).map(tree => ({kind, tree})));

function positionOf(rule: Rule, all: Rule[]): number {
  const at = all.findIndex(one => isSame(one.tree, rule.tree));
  if (at < 0) throw new Error("Somebody has changed or removed this rule meanwhile. Close the dialog to see the new state.");
  return at;
}

/** Adds, replaces or removes one rule. It reads the document again, so that it keeps what others have changed meanwhile. */
async function changeRule(bucket: string, of: RuleSetting, former: Rule | null, values: Fields | null): Promise<void> {
  const stored = await readSetting(bucket, of), all = rulesIn(of, stored), at = former ? positionOf(former, all) : all.length;
  all.splice(at, 1);
  if (values) all.splice(at, 0, {kind: former?.kind ?? of.rules[0], tree: of.ruleOf(values, former?.tree ?? {}, all.map(one => one.tree))});
  const rules = Object.fromEntries(of.rules.map(kind => [kind, all.filter(one => one.kind === kind).map(one => one.tree)]));
  const write = (top: Tree): Promise<void> => writeSetting(bucket, of, all.length > 0 ? {...stored, ...top, ...rules} : {});
  await (values && of.store ? of.store(values, stored, write) : write({}));
}

export function RuleCard({bucket, mayChange, of, mayAdd = true}: Placed & {of: RuleSetting, mayAdd?: boolean}): VNode {
  const current = async (): Promise<Rule[]> => rulesIn(of, await readSetting(bucket, of));
  const yields = (values: Fields, {tree}: Rule): boolean => isSame(of.ruleOf(values, tree, []), tree);
  // The form edits only a rule that it would not change by merely saving it.
  const fits = (rule: Rule): boolean => {
    try {
      return yields(of.valuesOf(rule.tree), rule);
    } catch {
      return false;
    }
  };
  const read = async (rule: Rule): Promise<Fields> => {
    positionOf(rule, await current());
    return of.valuesOf(rule.tree);
  };
  const named = (rule: Rule): string => `the ${of.noun} rule of ${bucket} for ${Object.values(of.columns)[0](rule.tree)}`;
  const note = of.note && <p class="muted">{of.note}</p>;
  return <SettingCard bucket={bucket} mayChange={mayChange} of={of} actions={mayAdd &&
    <Action form={`${of.name}.add`} label="Add rule" title={`Add a ${of.noun} rule to ${bucket}`} fields={of.fields} run={values => changeRule(bucket, of, null, values)}
      conflict={async values => (await current()).some(one => yields(values, one)) && "The bucket has this rule already."}>{note}</Action>}>
    {stored => <Table rows={rulesIn(of, stored)} id={one => JSON.stringify(one)} empty={of.empty} columns={{
      ...Object.fromEntries(Object.entries(of.columns).map(([name, cell]) => [name, (one: Rule) => <Text of={cell(one.tree)}/>])),
      "": rule => <div class="row">
        {!fits(rule) ? <small>The document has more.</small> : mayChange && <Action form={`${of.name}.edit`} label="Edit" title={`Edit ${named(rule)}`}
          fields={of.fields} read={() => read(rule)} run={values => changeRule(bucket, of, rule, values)}>{note}</Action>}
        {mayChange && <Action form={`${of.name}.remove`} label="Remove" danger title={`Remove ${named(rule)}`} run={() => changeRule(bucket, of, rule, null)}>
          <p>{of.removal}</p>
        </Action>}
      </div>,
    }}/>}
  </SettingCard>;
}
