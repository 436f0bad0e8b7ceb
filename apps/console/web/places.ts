// The fields that name a bucket or a folder.
import {bucketNames} from "./account";
import {all, call, pathOf, Refusal, unless} from "./aws";
import {folderPrefix} from "./inputs";
import type {Field} from "./parts/field";

export const folderOf = (key: string): string => key.slice(0, key.lastIndexOf("/") + 1);

/** A bucket that the user may not list exists too. */
export const bucketExists = (bucket: string): Promise<boolean> =>
  call("HEAD", pathOf(bucket)).then(() => true, failure => unless(400, 403, 404)(failure) ?? (failure as Refusal).status === 403);

export const folderExists = async (bucket: string, prefix: string): Promise<boolean> =>
  all((await call("GET", pathOf(bucket), {query: {"list-type": "2", "max-keys": "1", prefix}})).xml, "Contents").length > 0;

export const newBucketField: Field = {label: "Name", help: "Use 3 to 63 lower-case letters, digits, hyphens and dots."};

export const bucketField = (label: string): Field => ({
  label, suggestions: bucketNames, clean: text => text.replace(/^(s3:\/\/|arn:aws:s3:::|\/)|\/$/g, "").toLowerCase(),
  verify: async bucket => {
    if (!bucket.startsWith("store:") && !await bucketExists(bucket)) throw new Error(`There is no bucket ${bucket}.`);
  },
});

/** Its value is a prefix that ends with a slash. Without `known`, the form has a field `bucket`. */
export const folderField = (label: string, known?: string): Field => ({
  label, optional: true, hint: "the whole bucket", clean: folderPrefix,
  verify: async (prefix, {bucket = known ?? ""}) => {
    if (/[*?]/.test(prefix) && !await folderExists(bucket, prefix)) throw new Error(`There is no folder ${prefix}, and a folder's name has no wildcards.`);
  },
});
