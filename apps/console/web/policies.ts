// The policy statements behind the forms for access. Pure.
import type {Fields} from "./signing";

type Names = string | string[];
export interface Statement {
  Effect: string, Principal?: string | Record<string, Names>, Action?: Names, Resource?: Names, Condition?: object,
  NotPrincipal?: unknown, NotAction?: Names, NotResource?: Names,
}
export interface Policy {Version?: string, Statement: Statement | Statement[]}

export const levels: Fields = {write: "Read and write objects", read: "Read objects", all: "Everything, including the bucket's settings"};

const reading = {bucket: ["s3:ListBucket", "s3:ListBucketVersions"], objects: ["s3:GetObject", "s3:GetObjectVersion", "s3:GetObjectTagging"]};
const writing = ["s3:PutObject", "s3:DeleteObject", "s3:PutObjectTagging", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];

export const listOf = <T>(values: T | T[] | undefined): T[] => values === undefined ? [] : Array.isArray(values) ? values : [values];
export const policyText = (Statement: Statement[], Version = "2012-10-17"): string => JSON.stringify({Version, Statement}, null, 2);
export const bucketArn = (bucket: string): string => `arn:aws:s3:::${bucket}`;

/** Returns a pattern for all keys in the folder. Wildcards and variables in its name stand for themselves. */
export const keysIn = (folder: string): string => `${folder.replace(/[*?$]/g, one => `\${${one}}`).replace(/[^/]$/, "$&/")}*`;

/** An empty folder means the whole bucket. */
export function grant(bucket: string, level: string, folder = ""): Statement[] {
  const own = bucketArn(bucket), objects = `${own}/${keysIn(folder)}`, Effect = "Allow";
  if (!/^[a-z0-9.-]+$/.test(bucket)) throw new Error("A bucket name has only lower-case letters, digits, hyphens and dots.");
  if (level === "all") return [{Effect, Action: "s3:*", Resource: [own, objects]}];
  return [
    {Effect, Action: ["s3:GetBucketLocation", ...level === "write" && !folder ? ["s3:ListBucketMultipartUploads"] : []], Resource: own},
    {Effect, Action: reading.bucket, Resource: own, ...folder && {Condition: {StringLike: {"s3:prefix": keysIn(folder)}}}},
    {Effect, Action: [...reading.objects, ...level === "write" ? writing : []], Resource: objects},
  ];
}

export const principalsOf = ({Principal}: Statement): string[] => typeof Principal === "string" ? [Principal] : Object.values(Principal ?? {}).flat();
export const allowsEverybody = (one: Statement): boolean => one.Effect === "Allow" && (principalsOf(one).includes("*") || !!one.NotPrincipal);
