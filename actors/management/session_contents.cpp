#include "actors/management/session_contents.hpp"

#include "actors/management/iam_error.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/target.hpp"
#include "messages/account.hpp"

#include <algorithm>
#include <set>

namespace dunlin::iam {

static constexpr int session_tags_max = 50;
static constexpr std::size_t via_accounts_max = 16;
/// In base64 that is less than the 8 KiB which reverse proxies allow for one header.
static constexpr std::size_t session_bytes_max = 5600;

policy::fact_list add_tags(v1::Session& to, policy::named_values passed,
                           const std::vector<std::string>& transitive_keys,
                           const v1::Session* before) {
  s3::check_tags(passed, session_tags_max);
  auto facts = policy::facts_of_request_tags(passed);
  std::set<std::string> keys, transitive;
  const auto add = [&](const v1::Header& tag) {
    if (!keys.insert(s3::lower(tag.name())).second)
      throw error("ValidationError", "The tag " + tag.name() +
                                         " is given twice, or is inherited from your session. "
                                         "Keys that differ only in case are the same.");
    *to.add_tags() = tag;
  };
  std::ranges::for_each(passed, add);
  for (const auto& key : transitive_keys) {
    if (!keys.contains(s3::lower(key)))
      throw error("ValidationError", "Each transitive key must name one of the passed tags.");
    transitive.insert(s3::lower(key));
    facts.push_back({"sts:transitivetagkeys", key});
  }
  if (before) {
    transitive.insert(before->transitive_keys().begin(), before->transitive_keys().end());
    for (const auto& tag : before->tags())
      if (std::ranges::count(before->transitive_keys(), s3::lower(tag.name())) > 0) add(tag);
  }
  if (to.tags_size() > session_tags_max)
    throw error("ValidationError", "A session has at most 50 tags, including inherited ones.");
  to.mutable_transitive_keys()->Add(transitive.begin(), transitive.end());
  return facts;
}

void add_origin(v1::Session& to, std::string_view role_account, std::string_view caller_account,
                const v1::Session* before) {
  std::set<std::string> all{std::string(caller_account)};
  if (before) all.insert(before->via_accounts().begin(), before->via_accounts().end());
  all.erase(std::string(role_account));
  all.erase(std::string(accounts::default_id));
  if (all.size() > via_accounts_max)
    throw error("AccessDenied", "A chain of roles may lead through at most 16 other tenants.");
  to.mutable_via_accounts()->Add(all.begin(), all.end());
}

void add_claims(v1::Session& to, const std::string& provider,
                const std::multimap<std::string, std::string>& claims) {
  to.set_provider(provider);
  for (const auto& [claim, value] : claims) {
    // Condition keys have no case, so a claim "SUB" could otherwise pose as the subject.
    const auto name = s3::lower(claim);
    if (name != claim && claims.contains(name)) continue;
    auto& added = *to.add_claims();
    added.set_name(name);
    added.set_value(value);
  }
}

void fit_into_token(v1::Session& session) {
  const auto all = std::exchange(*session.mutable_claims(), {});
  if (session.ByteSizeLong() > session_bytes_max)
    throw error("PackedPolicyTooLarge",
                "The policies and tags of a session may take 5600 bytes together.");
  // A list of values stays whole or goes whole. The subject comes first.
  constexpr std::size_t framing_bytes = 3;
  std::map<std::string, std::size_t> sizes;
  for (const auto& one : all)
    sizes[one.name()] += one.ByteSizeLong() + framing_bytes;
  std::multimap<std::size_t, std::string> by_size;
  for (const auto& [name, bytes] : sizes)
    by_size.emplace(name == "sub" ? 0 : bytes, name);
  auto room = session_bytes_max - session.ByteSizeLong();
  for (const auto& [order, name] : by_size)
    if (sizes[name] <= room)
      room -= sizes[name];
    else
      sizes.erase(name);
  for (const auto& one : all)
    if (sizes.contains(one.name())) *session.add_claims() = one;
  session.set_lacks_claims(session.claims_size() < all.size());
}

}  // namespace dunlin::iam
