/// CONTENT KEYS: makes, opens and rewraps the keys in the settings of an encrypted file bucket
/// (docs/decisions/0072). The functions fail by throwing `jobs::failure`.
#pragma once

#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// Returns the plain key of a bucket, an object or an upload. Throws `unanswered`.
task<std::string> open_key(cluster_client& cluster, v1::Encryption stored);

/// Returns whether the same key and context decide who can read both: SSE-S3, or one KMS key.
bool has_same_protection(const v1::Encryption& one, const v1::Encryption& other);
/// Returns "AES256", or "aws:kms" and the name of the key.
std::string protection_text(const v1::Encryption& stored);

/// Gives the settings a new content key, unless the newest suits the bucket's default encryption.
/// Does nothing if the bucket has no default encryption.
task<void> add_content_key(cluster_client& cluster, const v1::BucketRecord& bucket,
                           FileSettings& settings);

/// Returns the change that gives a file bucket this default encryption, and a key for it.
task<v1::ChangeBucket> plan_encryption(cluster_client& cluster, v1::BucketRecord bucket,
                                       v1::EncryptionRule rule);
/// Follows that change. It waits until the access nodes know a new key, and then makes the
/// partitions refuse plain text.
task<void> finish_encryption(cluster_client& cluster, std::string bucket_id, bool has_new_key);

/// Replaces each key for which `rewrap` returns another wrapping. If the newest key has left its
/// sealing key, which may have been stolen, later writes get a new one. Returns whether the bucket
/// has changed.
using key_rewrapper = std::function<task<std::optional<v1::Encryption>>(v1::Encryption)>;
task<bool> rewrap_keys(cluster_client& cluster, v1::BucketRecord bucket, key_rewrapper rewrap);

}  // namespace dunlin::files
