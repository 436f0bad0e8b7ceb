#include "runtime/policy/translation.hpp"

#include "runtime/policy/condition_keys.hpp"
#include "runtime/policy/read_document.hpp"
#include "runtime/policy/vocabulary.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>

#include <algorithm>
#include <array>

namespace dunlin::policy {

namespace {

namespace json = boost::json;
using texts = std::vector<std::string>;

struct obstacle : std::runtime_error {
  using std::runtime_error::runtime_error;
};

constexpr std::string_view policy_version = "2012-10-17";

/// MinIO asks for the first right where AWS and Dunlin ask for the second, or takes either.
constexpr auto implied_actions = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"s3:GetObjectVersion", "s3:GetObject"},
    {"s3:GetObject", "s3:GetObjectVersion"},
    {"s3:DeleteObject", "s3:DeleteObjectVersion"},
    {"s3:ListBucket", "s3:ListBucketVersions"},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging"},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging"},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"},
});
/// No request here needs these, so it is safe to drop them from a Deny too.
constexpr auto actions_of_minio = std::to_array<std::string_view>(
    {"admin:*", "kms:*", "s3:ForceDeleteBucket", "s3:ListenNotification",
     "s3:ListenBucketNotification", "s3:ResetBucketReplicationState"});

bool covers(std::string_view pattern, std::string_view action) {
  return wildcard(plain_text::lower(pattern)).matches(plain_text::lower(action));
}

texts texts_in(const json::value& in) {
  texts all;
  for (const auto& one : in.is_array() ? in.get_array() : json::array(1, in)) {
    if (!one.is_string()) throw obstacle{"an action or a resource is not a string"};
    all.emplace_back(one.get_string());
  }
  return all;
}

/// MinIO writes these lists in another order each time, which would look like a change.
void sort_lists(json::value& in) {
  if (in.is_object())
    for (auto& member : in.get_object())
      sort_lists(member.value());
  if (!in.is_array() || !std::ranges::all_of(in.get_array(), &json::value::is_string)) return;
  auto all = texts_in(in);
  std::ranges::sort(all);
  in = json::value_from(all);
}

std::string document_of(json::array statements) {
  return json::serialize(
      json::object{{"Version", policy_version}, {"Statement", std::move(statements)}});
}

/// Returns whether S3 has the action, and it can apply to one of the resources.
bool applies(const std::string& action, const texts& resources) {
  json::array one;
  one.emplace_back(json::object{
      {"Effect", "Allow"}, {"Action", action}, {"Resource", json::value_from(resources)}});
  const auto got = read_user_document(document_of(std::move(one)));
  // A malformed resource is reported when the whole statement is read.
  return !got.read || never_matches(*got.read).empty();
}

/// Networks, accounts and second factors stay behind, so a condition on them changes its meaning.
bool describes_the_source(const std::string& key) {
  using enum key_source;
  const auto* known = find_condition_key(key);
  return known && std::ranges::contains(std::array{endpoint, principal_account, principal_arn,
                                                   resource_account, second_factor, user_id},
                                        known->source);
}

/// Such a bucket policy gives a user only what it could do without a signature. It must get no
/// further condition or action, because `mc anonymous set none` would leave those in force.
bool is_plainly_public(const json::array& statements) {
  return std::ranges::all_of(statements, [](const json::value& one) {
    const auto* effect = one.is_object() ? one.get_object().if_contains("Effect") : nullptr;
    const auto text = plain_text::lower(json::serialize(one));
    return effect && *effect == "Allow" && !text.contains("\"aws:") && !text.contains("${") &&
           !text.contains("\"notaction\"");
  });
}

/// Throws `obstacle` if the statement cannot be translated.
class statement_translator {
public:
  statement_translator(json::object statement, const policy_origin& from, bool is_plainly_public)
      : it_{std::move(statement)}, from_{from}, is_plainly_public_{is_plainly_public} {}

  texts changes, dropped_rights;

  bool allows() const {
    const auto* effect = it_.if_contains("Effect");
    return effect && *effect == "Allow";
  }

  /// Returns nothing if the statement can never apply here.
  std::optional<json::object> run() {
    it_.erase("Sid");  // MinIO allows any text, and the same one twice
    for (auto& member : it_)
      sort_lists(member.value());
    action_field_ = it_.contains("NotAction") ? "NotAction" : "Action";
    resource_field_ = it_.contains("NotResource") ? "NotResource" : "Resource";
    if (!it_.contains(action_field_)) throw obstacle{"it has no Action"};
    actions_ = texts_in(it_[action_field_]);
    if (it_.contains(resource_field_)) resources_ = texts_in(it_[resource_field_]);
    if (from_.is_minio && !translate_from_minio()) return std::nullopt;
    it_[action_field_] = json::value_from(actions_);
    it_[resource_field_] = json::value_from(resources_);
    expect_understood();
    return std::move(it_);
  }

private:
  bool names(std::string_view action) const {
    return std::ranges::any_of(actions_, [&](const auto& one) { return covers(one, action); });
  }
  bool lists_actions() const { return action_field_ == "Action"; }

  template <class Drops>
  void drop_actions(std::string_view why, Drops drops) {
    texts dropped;
    std::ranges::copy_if(actions_, std::back_inserter(dropped), drops);
    std::erase_if(actions_, drops);
    if (allows() && lists_actions())
      std::ranges::copy_if(dropped, std::back_inserter(dropped_rights), [](const auto& one) {
        return !covers("s3:*", one) && !covers("sts:*", one) && !covers("kms:*", one);
      });
    if (!dropped.empty())
      changes.push_back(fmt::format("drops {}, {}", fmt::join(dropped, ", "), why));
  }

  bool translate_from_minio() {
    if (!from_.bucket.empty() && !confine_to_anonymous()) return false;
    drop_actions("which only MinIO has", [&](const std::string& one) {
      return (allows() && lists_actions() && one.starts_with("sts:")) ||
             std::ranges::any_of(actions_of_minio, [&](auto own) { return covers(own, one); });
    });
    if (actions_.empty() && lists_actions()) return false;
    if (actions_.empty()) {
      it_.erase(action_field_);
      action_field_ = "Action";
      actions_ = {"s3:*"};
    }
    if (resources_.empty()) resources_ = {"*"};
    add_implied_actions();
    add_buckets();
    if (allows()) confine_to_s3();
    if (lists_actions() && resource_field_ == "Resource")
      drop_actions("for which no request has these resources", [&](const std::string& one) {
        return one.starts_with("s3:") && !applies(one, resources_) &&
               (allows() || applies(one, {"*"}));
      });
    return !actions_.empty();
  }

  /// MinIO judges only requests without a signature by a bucket's policy.
  bool confine_to_anonymous() {
    const auto& given = it_["Principal"];
    const auto* named = given.is_object() ? given.get_object().if_contains("AWS") : &given;
    if (!named || std::ranges::count(texts_in(*named), "*") == 0) {
      changes.emplace_back("is dropped, because MinIO ignores the users in a bucket's policy");
      return false;
    }
    it_["Principal"] = "*";
    if (is_plainly_public_) return true;
    const auto object_in = [](json::value& in) -> json::object& {
      if (in.is_null()) in.emplace_object();
      if (!in.is_object()) throw obstacle{"its Condition is malformed"};
      return in.get_object();
    };
    auto& tests = object_in(object_in(it_["Condition"])["StringEqualsIgnoreCase"]);
    if (!tests.emplace("aws:PrincipalType", "Anonymous").second)
      throw obstacle{"it has a condition on aws:PrincipalType already"};
    changes.emplace_back("applies only to anonymous requests, as in MinIO");
    return true;
  }

  void add_implied_actions() {
    if (allows() && lists_actions() && !names("s3:DeleteObject"))
      drop_actions("which allows nothing in MinIO",
                   [](const std::string& one) { return one == "s3:DeleteObjectVersion"; });
    if (is_plainly_public_) return;
    for (const auto& [given, implied] : implied_actions) {
      if (!names(given) || names(implied)) continue;
      // MinIO looks for a Deny of this action by itself, so a NotAction does not spare it.
      if (!allows() && !lists_actions() && implied == "s3:DeleteObjectVersion") continue;
      actions_.emplace_back(implied);
      changes.push_back(fmt::format("adds {}, which MinIO includes in {}", implied, given));
    }
  }

  /// MinIO compares a request for a bucket with "BUCKET/", which "BUCKET/*" matches.
  void add_buckets() {
    const auto is_on_buckets = [](const std::string& one) {
      return one == "*" || (one.starts_with("s3:") && applies(one, {"arn:aws:s3:::bucket"}));
    };
    if (lists_actions() && std::ranges::none_of(actions_, is_on_buckets)) return;
    for (const auto& one : texts(resources_)) {
      const auto slash = one.find('/');
      if (slash == one.npos || one.find_first_not_of('*', slash + 1) != one.npos) continue;
      const auto bucket = one.substr(0, slash);
      if (std::ranges::count(resources_, bucket) > 0) continue;
      // "team-*/" names only buckets, but "team-*" would also name all their objects.
      if (one.ends_with('/') && bucket.find_first_of("*?") != bucket.npos)
        throw obstacle{fmt::format("no resource here names only the buckets of {}", one)};
      resources_.push_back(bucket);
      changes.push_back(fmt::format("adds {}, which MinIO includes in {}", bucket, one));
    }
  }

  /// Here, a wildcard would also allow IAM and STS.
  void confine_to_s3() {
    if (!lists_actions() && from_.bucket.empty()) {
      actions_.insert(actions_.end(), {"iam:*", "sts:*", "kms:*"});
      changes.emplace_back("excludes the actions of other services than S3");
    } else if (lists_actions() && std::ranges::count(actions_, "*") > 0) {
      actions_ = {"s3:*"};
      changes.emplace_back("allows s3:* instead of *");
    }
    if (lists_actions())
      drop_actions("which is no action of S3",
                   [](const std::string& one) { return !covers("s3:*", one); });
  }

  void expect_understood() {
    auto text = json::serialize(it_);
    if (from_.is_minio && text.find("aws:userid") != text.npos) {
      boost::replace_all(text, "aws:userid", "aws:username");
      it_ = json::parse(text).as_object();
      changes.emplace_back("uses aws:username, which is MinIO's aws:userid");
    }
    if (from_.is_minio && (text.find("\"jwt:") != text.npos || text.find("${jwt:") != text.npos))
      throw obstacle{"the jwt: variables have no value here"};
    const auto whole = document_of(json::array(1, it_));
    auto got = from_.bucket.empty() ? read_user_document(whole)
                                    : read_bucket_document(whole, from_.bucket, from_.account);
    if (got.read) got.mistake = never_matches(*got.read);
    if (!got.mistake.empty()) {
      boost::replace_first(got.mistake, "Statement 1: ", "");
      boost::replace_first(got.mistake, "Statement 1", "It");
      throw obstacle{got.mistake};
    }
    for (const auto& one : got.read->statements.front().conditions)
      if (!from_.is_for_dunlin && describes_the_source(one.key()))
        throw obstacle{fmt::format("its condition on {} has other values here", one.key())};
    for (const auto& name : users_named(*got.read))
      if (!from_.has_user(name)) throw obstacle{fmt::format("there is no user {:?} here", name)};
    for (const auto& account : got.read->statements.front().accounts)
      if (account != from_.account) throw obstacle{"it names the account " + account};
  }

  json::object it_;
  const policy_origin& from_;
  bool is_plainly_public_;
  std::string action_field_, resource_field_;
  texts actions_, resources_;
};

}  // namespace

translated_policy translate_policy(const std::string& text, const policy_origin& from) {
  json::error_code failed;
  const auto parsed = json::parse(text, failed);
  const auto* given = parsed.is_object() ? parsed.get_object().if_contains("Statement") : nullptr;
  if (!given) return {.document = {}, .refusal = "it is not a policy document"};
  translated_policy made;
  if (given->is_null()) return made;
  json::array kept;
  std::size_t number = 0;
  const auto all = given->is_array() ? given->get_array() : json::array(1, *given);
  const auto is_plain = !from.bucket.empty() && is_plainly_public(all);
  for (const auto& one : all) {
    statement_translator translator(one.is_object() ? one.get_object() : json::object(), from,
                                    is_plain);
    ++number;
    try {
      if (auto statement = translator.run()) kept.emplace_back(std::move(*statement));
      for (const auto& change : translator.changes)
        made.changes.push_back(fmt::format("statement {} {}", number, change));
      made.dropped_rights.append_range(translator.dropped_rights);
    } catch (const obstacle& met) {
      const auto why = fmt::format("statement {} cannot be translated: {}", number, met.what());
      if (!translator.allows()) return {.document = {}, .refusal = "the Deny in " + why};
      made.losses.push_back(why);
    }
  }
  if (kept.empty()) return made;
  made.document = document_of(std::move(kept));
  if (const auto most = from.bucket.empty() ? user_document_bytes_max : bucket_document_bytes_max;
      made.document.size() > most)
    return {.document = {}, .refusal = fmt::format("it has more than {} bytes", most)};
  return made;
}

}  // namespace dunlin::policy
