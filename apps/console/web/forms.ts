// The names of all forms. A form needs one, and tests/process/console/every_form.py fails for a name that no test drives.

/** They open with the current values. Saving one untouched sends nothing, and saving it after another change is refused. */
export const edits = [
  "backup.edit", "balance.edit", "bucket_class.edit", "cache.edit", "cors.document", "cors.edit", "directory_quota.edit", "encryption.document",
  "encryption.edit", "export.edit", "file_class.edit", "file_encryption.edit", "inline_policy.edit", "lifecycle.document", "lifecycle.edit",
  "managed_policy.edit", "notification.document", "notification.edit", "object-lock.document", "object-lock.edit", "policy.document", "quota.edit",
  "replication.document", "replication.edit", "retention.edit", "schedule.edit", "setting.edit", "tag.edit", "tenant.file_limits", "tenant.limits",
  "trust_policy.edit", "uploads.edit",
] as const;

/** They refuse what exists already. */
export const additions = [
  "bucket.create", "class.add", "cors.add", "directory_quota.add", "export.add", "file_bucket.create", "folder.create", "group.create",
  "kms_key.create", "lifecycle.add", "managed_policy.create", "notification.add", "operator.add", "own_file_bucket.create", "replication.add",
  "role.create", "schedule.add", "setting.add", "snapshot.create", "tag.add", "tenant.create", "user.create",
] as const;

export const actions = [
  "audit.acknowledge", "backup.run", "bucket.delete", "bucket.empty", "bucket.rewind", "cache.drop", "cors.remove", "directory_quota.remove",
  "export.remove", "grant.add", "group.delete", "inline_policy.remove", "key.create", "key.delete", "key.switch", "kms_key.rotate", "kms_key.switch",
  "legal_hold.switch", "lifecycle.remove", "managed_policy.attach", "managed_policy.delete", "managed_policy.detach", "member.add", "member.remove",
  "node.drain", "node.remove", "node.resume", "notification.remove", "object.share", "objects.delete", "operator.revoke", "operator.switch",
  "partition.merge", "partition.split", "policy.grant", "policy.make_private", "policy.make_public", "policy.remove", "quota.remove",
  "replication.remove", "role.delete", "schedule.remove", "scrub.start", "setting.reset", "setting.settle", "snapshot.delete", "standby.switch",
  "tag.remove", "target.test", "tenant.delete", "tenant.reset_key", "tenant.switch", "token.create", "token.revoke", "tuning.apply", "user.delete",
  "version.delete", "version.restore", "versioning.switch",
] as const;

/** They lead to another page, or show their result in their own. */
export const navigations = [
  "bucket.open", "lab.run", "protection.open", "sign_in.keys", "sign_in.password", "sign_in.provider", "sign_in.role", "sign_in.token", "snapshot.open",
] as const;

export type EditName = typeof edits[number];
export type AdditionName = typeof additions[number];
export type ActionName = typeof actions[number] | typeof navigations[number];
