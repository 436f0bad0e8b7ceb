// The names that an operator's forms propose.
import {get, post} from "./api";

export const allBucketNames = async (): Promise<string[]> => (await post<{buckets: {name: string}[]}>("/v1/sizes", {})).buckets.map(one => one.name);

export const tenantNames = async (): Promise<string[]> =>
  (await get<{tenants: {tenant: {name: string, state: string}}[]}>("/tenants/")).tenants.filter(one => one.tenant.state !== "DELETED").map(one => one.tenant.name);

export const kmsKeyNames = async (account: string): Promise<string[]> =>
  (await get<{keys: {name: string, enabled: boolean}[]}>(`/kms-keys/${account}/`)).keys.filter(one => one.enabled).map(one => one.name);
