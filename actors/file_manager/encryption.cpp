// Turns on the encryption of a file bucket (docs/decisions/0072).
#include "actors/file_manager/order_steps.hpp"
#include "runtime/files/content_keys.hpp"

namespace dunlin::files {

v1::EncryptionRule wanted_encryption(const BucketOrder& order) {
  v1::EncryptionRule rule;
  rule.set_by_default(true);
  rule.set_kms(order.encryption() == "aws:kms");
  rule.set_kms_key_id(order.kms_key());
  demand(rule.kms() || (order.encryption() == "AES256" && order.kms_key().empty()),
         "the encryption is AES256, or aws:kms with an optional key");
  return rule;
}

task<void> encrypt_bucket(cluster_client& cluster, v1::BucketRecord& bucket,
                          v1::EncryptionRule rule) {
  const auto keys_before = keys_of(bucket).size();
  auto change = co_await plan_encryption(cluster, bucket, rule);
  v1::Command command;
  *command.mutable_change_bucket() = std::move(change);
  auto changing = answered(cluster.execute(cluster_io::to_root(), command));
  const auto reply = co_await changing;
  demand(reply.status() == v1::CommandReply::OK, "the bucket has changed meanwhile", true);
  bucket = reply.bucket();
  const auto has_new_key = keys_of(bucket).size() != keys_before;
  co_await finish_encryption(cluster, bucket.id(), has_new_key);
}

task<void> complete_encryption(cluster_client& cluster, v1::BucketRecord& bucket) {
  const auto settings = settings_of(bucket);
  const auto rule = setting_of<v1::EncryptionRule>(bucket, v1::BucketSetting::ENCRYPTION);
  if (settings.conversion() != FileSettings::DONE) co_return;
  if (settings.has_encryption())
    co_await finish_encryption(cluster, bucket.id(), false);
  else if (rule && rule->by_default())
    co_await encrypt_bucket(cluster, bucket, *rule);
}

}  // namespace dunlin::files
