#include "actors/s3_gateway/replication/verbs.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/replication/configuration.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/bucket_settings.hpp"
#include "runtime/policy/facts.hpp"

namespace dunlin::s3 {

static task<v1::QueryReply> ask_root_about(context& c, v1::PartitionQuery query) {
  return ask(c, to_root(), std::move(query));
}

/// Neither owning the bucket nor its policy allows this, and the role's true ARN is judged.
/// Returns when the role was created.
static task<std::int64_t> expect_role_passed(context& c, const std::string& arn) {
  v1::PartitionQuery query;
  query.mutable_get_user()->set_name(policy::holder_of_arn(policy::holder::role, arn));
  if (c.is_foreign() || accounts::of(query.get_user().name()) != c.account())
    throw invalid_argument("Role", arn,
                           "The role, the bucket and the caller must belong to one account.");
  const auto found = co_await ask_root_about(c, query);
  std::vector<permission> wanted(
      1, {"iam:PassRole", found.has_user() ? policy::user_arn(found.user().name(),
                                                              found.user().particulars().path())
                                           : arn});
  wanted[0].facts.push_back({"iam:passedtoservice", "s3.amazonaws.com"});
  for (const auto& one : policy::facts_of_resource(found.user().particulars()))
    wanted[0].facts.push_back({one.key, one.value});
  auto without_bucket = c;
  without_bucket.what = &no_operation;
  co_await expect_rights(without_bucket, wanted);
  if (!found.has_user()) throw invalid_argument("Role", arn, "There is no such role.");
  co_return found.user().created_ms();
}

/// Returns the account of the destination, or nothing for a store.
static task<std::string> expect_destination(context& c, const std::string& name,
                                            const std::string& account) {
  const auto is_store = name.starts_with(replication::store_prefix);
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(name);
  if (replication::RootQuery store; is_store) {
    store.set_store(name.substr(replication::store_prefix.size()));
    query = replication::root_protocol.query("", "", store);
  }
  const auto found = co_await ask_root_about(c, query);
  // The operator's stores have the operator's keys.
  if (is_store ? found.payload().empty() || accounts::is_tenants(c.user) : found.buckets().empty())
    throw error("InvalidRequest", "Destination bucket must exist.");
  if (name == c.bucket.name())
    throw error("InvalidRequest", "The destination cannot be the bucket itself.");
  const std::string owner(is_store ? "" : accounts::of(found.buckets(0).owner()));
  const auto is_outside = owner != c.account();
  // A closer comparison would let the caller find out who owns a bucket.
  if (!account.empty() && !is_store &&
      (policy::account_named(account) == c.account()) == is_outside)
    throw invalid_argument("Account", account, "The destination does not belong to this account.");
  if (find_setting(c.bucket, v1::BucketSetting::PINNED) &&
      (is_outside || !find_setting(found.buckets(0), v1::BucketSetting::PINNED)))
    throw error(
        "InvalidRequest",
        "The bucket is pinned, so its destination must be a pinned bucket of the same region.");
  if (is_outside || found.buckets(0).state() == v1::BucketRecord::ELSEWHERE) co_return owner;
  query.mutable_get_bucket_rules()->set_bucket_id(found.buckets(0).id());
  auto asking = ask(c, to_bucket(found.buckets(0).id()), query);
  const auto there = co_await asking;
  if (there.rules().versioning() != v1::BucketRules::ENABLED)
    throw error("InvalidRequest", "Destination bucket must have versioning enabled.");
  co_return owner;
}

/// Storing a configuration again must not hand its versions to whoever has taken the name since.
static void bind_to_account(replication::Rule& rule, const std::string& owner,
                            const replication::Rules& former) {
  const auto is_named = !rule.account().empty();
  rule.set_bound_account(is_named ? std::string(policy::account_named(rule.account())) : owner);
  const auto had_another_owner = [&](const replication::Rule& one) {
    return one.destination() == rule.destination() && !one.bound_account().empty() &&
           one.bound_account() != owner;
  };
  if (!is_named && !owner.empty() && std::ranges::any_of(former.all(), had_another_owner))
    throw error("InvalidRequest",
                "The destination " + rule.destination() +
                    " does not belong to the account that the stored rule expects. If that is "
                    "intended, name its owner as the Account of the Destination.");
}

task<void> get_replication(context& c) {
  const auto stored = co_await rules_of_bucket(c);
  replication::Rules rules;
  if (stored.replication().empty() || !rules.ParseFromString(stored.replication()))
    throw error("ReplicationConfigurationNotFoundError");
  auto answering = answer_xml(c, replication_document(rules));
  co_await answering;
}

task<void> put_replication(context& c) {
  const auto configuration = co_await read_body_as(c, "ReplicationConfiguration");
  auto rules = read_replication(configuration);
  co_await ask_home(c);
  const auto role_created_ms = co_await expect_role_passed(c, rules.role());
  rules.set_role_created_ms(role_created_ms);
  const auto stored = co_await rules_of_bucket(c);
  // Terraform tries again if it finds these very words.
  if (stored.versioning() != v1::BucketRules::ENABLED)
    throw error("InvalidRequest",
                "Versioning must be 'Enabled' on the bucket to apply a replication configuration");
  replication::Rules former;
  former.ParseFromString(stored.replication());
  std::map<std::string, std::string> owners;
  for (auto& rule : *rules.mutable_all()) {
    const auto is_known = owners.contains(rule.destination());
    auto& owner = owners[rule.destination()];
    if (!is_known) owner = co_await expect_destination(c, rule.destination(), rule.account());
    bind_to_account(rule, owner, former);
  }
  // The replicators find the bucket by this mark, so it comes first.
  co_await put_setting(c, v1::BucketSetting::REPLICATION, std::string());
  v1::BucketRules wanted;
  wanted.set_replication(rules.SerializeAsString());
  co_await set_rules(c, c.bucket.id(), wanted);
  co_await answer_status(c, 200);
}

task<void> delete_replication(context& c) {
  const auto stored = co_await rules_of_bucket(c);
  v1::BucketRules wanted;
  wanted.set_replication("");
  if (!stored.replication().empty()) co_await set_rules(c, c.bucket.id(), wanted);
  co_await answer_status(c, 204);
}

void add_replication_status(std::vector<http::header>& to, const v1::ObjectRecord& version) {
  const auto status = version.replication() == v1::ObjectRecord::ABANDONED
                          ? v1::ObjectRecord::FAILED
                          : version.replication();
  if (status != v1::ObjectRecord::UNREPLICATED)
    to.push_back({"x-amz-replication-status", v1::ObjectRecord::Replication_Name(status)});
}

}  // namespace dunlin::s3
