// The changes of users, groups, roles and policies that take several IAM calls.
import {all, iam, iamList, Refusal, text} from "./aws";
import {reason} from "./format";
import {Kept, orUndo} from "./parts/form";
import {grant, policyText} from "./policies";
import type {Fields} from "./signing";

const versionsMax = 5;

export const shownKey = (access: string, secret: string): Kept =>
  new Kept("The key is created. Its secret is shown only now.", `AWS_ACCESS_KEY_ID=${access}\nAWS_SECRET_ACCESS_KEY=${secret}`);

export async function createKey(who: Fields): Promise<Kept> {
  const made = await iam("CreateAccessKey", who);
  return shownKey(text(made, "AccessKeyId"), text(made, "SecretAccessKey"));
}

/** Each grant is an inline policy of its own, so that it can be removed alone. */
export async function grantBucket(kind: string, who: Fields, {bucket, level, folder}: Fields): Promise<void> {
  const PolicyDocument = policyText(grant(bucket, level, folder)), taken = (await iamList(`List${kind}Policies`, who)).map(one => one.textContent);
  let PolicyName = `${bucket}-${level}`;
  for (let number = 2; taken.includes(PolicyName); number++) PolicyName = `${bucket}-${level}-${number}`;
  await iam(`Put${kind}Policy`, {...who, PolicyName, PolicyDocument});
}

/** IAM deletes only what has no keys, members, policies or versions left. */
export async function deleteIdentity(kind: string, who: Fields): Promise<void> {
  const isGone = await iam(`Delete${kind}`, who).then(() => true, failure => {
    if (failure instanceof Refusal && failure.code === "DeleteConflict") return false;
    throw failure;
  });
  if (isGone) return;
  const each = async (listing: string, field: string, removal: string): Promise<void> => {
    for (const one of await iamList(listing, who))
      if (text(one, "IsDefaultVersion") !== "true") await iam(removal, {...who, [field]: text(one, field) || one.textContent});
  };
  if (kind === "Policy" && Number(text(await iam("GetPolicy", who), "AttachmentCount")) > 0)
    throw new Error("The policy is attached. Detach it from its users, groups and roles first.");
  const deleteParts = async (): Promise<void> => {
    if (kind === "Policy") return each("ListPolicyVersions", "VersionId", "DeletePolicyVersion");
    // The keys go first, so that a half-deleted user cannot profit from the loss of a Deny.
    if (kind === "User") await each("ListAccessKeys", "AccessKeyId", "DeleteAccessKey");
    if (kind !== "Role") await each(kind === "User" ? "ListGroupsForUser" : "GetGroup", kind === "User" ? "GroupName" : "UserName", "RemoveUserFromGroup");
    await each(`List${kind}Policies`, "PolicyName", `Delete${kind}Policy`);
    await each(`ListAttached${kind}Policies`, "PolicyArn", `Detach${kind}Policy`);
  };
  await deleteParts().then(() => iam(`Delete${kind}`, who)).catch(failure => {
    throw new Error(`${reason(failure)} The ${kind.toLowerCase()} still exists, but may have lost some of its parts.`, {cause: failure});
  });
}

/** Returns the new key, if one is wanted. After a failure, it deletes the user again. */
export async function createUser(values: Fields): Promise<Kept | undefined> {
  const who = {UserName: values.UserName};
  await iam("CreateUser", who);
  return orUndo(async () => {
    if (values.bucket) await grantBucket("User", who, values);
    return values.key ? createKey(who) : undefined;
  }, () => deleteIdentity("User", who), "The user exists, but is incomplete.");
}

/** IAM keeps five versions of a policy, so the oldest makes room. */
export async function replacePolicy(PolicyArn: string, PolicyDocument: string): Promise<void> {
  const store = (): Promise<unknown> => iam("CreatePolicyVersion", {PolicyArn, PolicyDocument, SetAsDefault: "true"});
  await store().catch(async failure => {
    if (!(failure instanceof Refusal) || failure.code !== "LimitExceeded") throw failure;
    const versions = all(await iam("ListPolicyVersions", {PolicyArn}), "member");
    if (versions.length < versionsMax) throw failure;
    const numbers = versions.filter(one => text(one, "IsDefaultVersion") !== "true").map(one => Number(text(one, "VersionId").slice(1)));
    await iam("DeletePolicyVersion", {PolicyArn, VersionId: `v${Math.min(...numbers)}`});
    await store();
  });
}
