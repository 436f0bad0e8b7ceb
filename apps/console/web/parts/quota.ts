// The fields that the quotas of buckets and directories share.
import {bytesIn, exactSize} from "../inputs";
import type {Fields} from "../signing";
import {countField, sizeField, type Field} from "./field";

type Limit = number | string | null | undefined;

export const quotaFields = (objects: string): Record<string, Field> =>
  ({size: sizeField("Size"), objects: {...countField(objects), help: "A limit of 0 refuses all writes. An empty field sets none."}});

export const quotaValues = (size: Limit, objects: Limit): Fields =>
  ({size: size === null || size === undefined ? "" : exactSize(Number(size)), objects: String(objects ?? "")});

export const quotaOptions = ({size, objects}: Fields): string[] => [...size ? ["--bytes", size.replace(" ", "")] : [], ...objects ? ["--objects", objects] : []];

/** The cluster keeps a limit that an order leaves out. */
export function quotaLimits({size, objects}: Fields, before: Fields): {bytes?: number, objects?: number} {
  if ((before.size && !size) || (before.objects && !objects)) throw new Error("A limit cannot be removed alone. Remove the quota, and then set the other limit.");
  if (!size && !objects) throw new Error("Give at least one limit.");
  return {...size && {bytes: bytesIn(size)}, ...objects && {objects: Number(objects)}};
}
