#include "actors/replication/role_rights.hpp"

#include "runtime/policy/read_document.hpp"

namespace dunlin::replication {

static policy::document_ptr document_or_denial(policy::reading got) {
  return got.read ? std::make_shared<const policy::document>(std::move(*got.read))
                  : policy::closed_document();
}

task<role_rights> role_rights::read(site& at, std::string arn) {
  role_rights made;
  const auto name = policy::holder_of_arn(policy::holder::role, arn);
  made.role_ = co_await at.find_user(name);
  made.arn_ = policy::user_arn(name, made.role_.particulars().path());
  std::vector<v1::PartitionQuery> queries;
  for (const auto& one : made.role_.attached())
    queries.emplace_back().mutable_get_policy()->set_name(one);
  for (const auto& one : made.role_.inline_policies()) {
    queries.emplace_back().mutable_get_policy()->set_name(one);
    queries.back().mutable_get_policy()->set_user(name);
  }
  for (const auto& query : queries) {
    auto asking = at.work.ask(cluster_io::to_root(), query);
    const auto found = co_await asking;
    for (const auto& one : found.policies())
      made.grounds_.policies.push_back(
          document_or_denial(policy::read_user_document(one.document())));
  }
  co_return made;
}

role_rights role_rights::in(const v1::BucketRecord& bucket) const {
  auto made = *this;
  made.bucket_ = bucket.name();
  made.is_newer_ = role_.born() > bucket.policy_tick() ||
                   std::ranges::count(bucket.reused_names(), role_.name()) > 0;
  const auto& account = made.bucket_account_ = accounts::of(bucket.owner());
  made.is_foreign_ = account != accounts::of(role_.name());
  if (bucket.policy().empty()) return made;
  auto document =
      *document_or_denial(policy::read_bucket_document(bucket.policy(), bucket.name(), account));
  // A role of another account must be named, or its account.
  for (auto& one : document.statements)
    one.everybody_is_local = one.allows;
  (made.is_foreign_ ? made.grounds_.foreign : made.grounds_.policies)
      .push_back(std::make_shared<const policy::document>(std::move(document)));
  return made;
}

policy::question role_rights::question(policy::asker who, std::string_view action,
                                       std::string resource,
                                       const v1::ObjectRecord& version) const {
  const std::string account(accounts::of(role_.name()));
  std::map<std::string, std::string, std::less<>> known{{"aws:securetransport", "true"},
                                                        {"aws:principalarn", arn_},
                                                        {"aws:principalaccount", account},
                                                        {"aws:resourceaccount", bucket_account_},
                                                        {"s3:resourceaccount", bucket_account_}};
  if (!who.provider.empty())
    known = {{"aws:sourceaccount", account}, {"aws:sourcearn", policy::bucket_arn(bucket_)}};
  for (const auto& tag : version.tags())
    known["s3:existingobjecttag/" + policy::in_lower_case(tag.name())] = tag.value();
  return {std::move(who), action, std::move(resource), [known](std::string_view key) {
            const auto found = known.find(policy::in_lower_case(key));
            return found == known.end() ? std::vector<std::string>() : std::vector{found->second};
          }};
}

bool role_rights::is_assumable() const {
  const auto trust = policy::read_trust_document(role_.particulars().trust());
  return trust.read &&
         policy::judge(*trust.read, question({.name = "", .provider = "service:s3.amazonaws.com"},
                                             "sts:AssumeRole", arn_, {})) ==
             policy::verdict::allowed;
}

bool role_rights::may(std::string_view action, const std::string& key,
                      const v1::ObjectRecord& version) const {
  return !role_.name().empty() &&
         policy::may(grounds_,
                     question({role_.name(), "s3-replication", false, is_newer_, "", is_foreign_},
                              action, policy::object_arn(bucket_, key), version));
}

bool role_rights::may_read(const std::string& key, const v1::ObjectRecord& version) const {
  return may("s3:GetObjectVersionForReplication", key, version) ||
         may("s3:GetObjectVersion", key, version);
}

bool role_rights::may_write(const std::string& key, const v1::ObjectRecord& version) const {
  return may(version.delete_marker() ? "s3:ReplicateDelete" : "s3:ReplicateObject", key, {});
}

}  // namespace dunlin::replication
