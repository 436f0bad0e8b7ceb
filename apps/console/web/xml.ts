// S3's documents as plain objects. Pure.

/** An array stands for an element that repeats. Elements whose value is `undefined` or `false` are left out. */
export interface Tree {[name: string]: Value | Value[] | undefined | false}
type Value = Tree | string;

const entries = (tree: Tree): [string, Value][] =>
  Object.entries(tree).flatMap(([name, values]) => values === undefined || values === false ? [] : [values].flat().map((one): [string, Value] => [name, one]));

export const element = (name: string, value: string | number): string =>
  `<${name}>${String(value).replace(/[<>&\r]/g, one => `&#${one.charCodeAt(0)};`)}</${name}>`;

export function treeOf(from: Element): Tree {
  const tree: Record<string, Value[]> = {};
  for (const child of from.children) (tree[child.nodeName] ??= []).push(child.children.length > 0 ? treeOf(child) : child.textContent);
  return tree;
}

export function xmlOf(name: string, value: Value, margin = ""): string {
  if (typeof value === "string") return margin + element(name, value);
  const children = entries(value).map(([child, one]) => xmlOf(child, one, `${margin}  `));
  return children.length === 0 ? `${margin}<${name}/>` : [`${margin}<${name}>`, ...children, `${margin}</${name}>`].join("\n");
}

const valuesAt = (tree: Tree, path: string): Value[] => path.split("/").reduce<Value[]>(
  (found, step) => found.flatMap(one => typeof one === "string" ? [] : entries({[step]: one[step]}).map(([, value]) => value)), [tree]);

/** A path has the form `Filter/Prefix`. */
export const texts = (tree: Tree, path: string): string[] => valuesAt(tree, path).filter(one => typeof one === "string");
export const trees = (tree: Tree, path: string): Tree[] => valuesAt(tree, path).filter(one => typeof one !== "string");
export const textAt = (tree: Tree, path: string): string => texts(tree, path)[0] ?? "";

const leaves = (value: Value, path = ""): string[] =>
  typeof value === "string" ? value ? [`${path}=${value}`] : [] : entries(value).flatMap(([name, one]) => leaves(one, `${path}/${name}`));

/** Ignores the order of elements, and empty ones. */
export const isSame = (one: Tree, other: Tree): boolean => JSON.stringify(leaves(one).sort()) === JSON.stringify(leaves(other).sort());
