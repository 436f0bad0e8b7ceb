#include "actors/management/call.hpp"

#include "actors/management/aws_policies.hpp"
#include "messages/cache_types.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/policy/vocabulary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin::iam {

namespace {

using status = v1::CommandReply;

failure invalid(std::string_view name, const std::string& why) {
  return error("ValidationError", "The value of " + std::string(name) + " " + why);
}

failure no_such(std::string_view kind, std::string_view name) {
  return error("NoSuchEntity",
               fmt::format("The {} with name {} cannot be found.", kind, policy::plain_name(name)));
}

failure unknown_outcome(const std::string& what) {
  return error("ServiceFailure", "It is not known whether this has happened: " + what +
                                     ". Look before you ask again.");
}

failure refusal_of(status::Status code, const std::string& what) {
  switch (code) {
    case status::NO_SUCH_KEY:
      return error("NoSuchEntity", "Something that is named here cannot be found: " + what + ".");
    case status::ALREADY_EXISTS:
      return error("EntityAlreadyExists", "Exists already: " + what + ".");
    case status::IN_USE:
      return error("DeleteConflict",
                   "Something still depends on it (of a user its keys, policies, groups and "
                   "buckets; of a group its users; of a "
                   "policy the users that have it; of the root user its last active key): " +
                       what + ".");
    case status::PRECONDITION_FAILED:
      return error("ServiceUnavailable", "It was changed meanwhile, try again: " + what + ".");
    case status::AT_LIMIT:
    case status::TOO_MANY_OPEN:
      return error("LimitExceeded", "There are too many to add " + what + ". Delete one first.");
    case status::INVALID:
      return error("InvalidInput", "The cluster does not take this: " + what + ".");
    case status::UNKNOWN_CLIENT: return unknown_outcome(what);
    default: return to_iam(s3::error_of(code));
  }
}

}  // namespace

const std::string* call::find(std::string_view name) const {
  for (const auto& [given, value] : parameters)
    if (given == name) return &value;
  return nullptr;
}

failure missing(std::string_view name) {
  return error("MissingParameter", "The request must contain the parameter " + std::string(name));
}

std::string text(const call& at, std::string_view name, std::size_t bytes_max) {
  const auto* given = at.find(name);
  if (!given) throw missing(name);
  if (given->size() > bytes_max)
    throw invalid(name, "must not be longer than " + std::to_string(bytes_max) + " bytes");
  return *given;
}

std::string checked_name(const call& at, std::string_view parameter, std::size_t bytes_max) {
  auto name = text(at, parameter, bytes_max);
  if (!policy::valid_name(name, bytes_max))
    throw invalid(parameter, "must be 1 to " + std::to_string(bytes_max) +
                                 " letters, digits and characters of _+=,.@-");
  return name;
}

bool flag(const call& at, std::string_view name) {
  const auto* given = at.find(name);
  if (given && *given != "true" && *given != "false") throw invalid(name, "must be true or false");
  return given && *given == "true";
}

std::optional<std::uint32_t> number(const call& at, std::string_view name, std::uint32_t least,
                                    std::uint32_t most) {
  const auto* given = at.find(name);
  if (!given) return {};
  const auto read = s3::parse_number(*given, most);
  if (!read || *read < least) throw invalid(name, fmt::format("must be {} to {}", least, most));
  return static_cast<std::uint32_t>(*read);
}

std::vector<std::string> members(const call& at, std::string_view name, std::string_view field) {
  std::vector<std::string> all;
  while (const auto* one = at.find(fmt::format("{}.member.{}{}", name, all.size() + 1, field)))
    all.push_back(*one);
  const auto start = fmt::format("{}.member.", name);
  const auto given = std::ranges::count_if(at.parameters, [&](const s3::parameter& one) {
    return one.name.starts_with(start) && one.name.ends_with(field);
  });
  if (static_cast<std::size_t>(given) != all.size())
    throw invalid(name, "must have members that count from 1");
  return all;
}

s3::stored_headers tags_given(const call& at) {
  const auto keys = members(at, "Tags", ".Key"), values = members(at, "Tags", ".Value");
  if (keys.size() != values.size()) throw invalid("Tags", "must have a Key and a Value each");
  s3::stored_headers tags;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    auto& tag = *tags.Add();
    tag.set_name(keys[i]);
    tag.set_value(values[i]);
  }
  return tags;
}

std::string_view name_parameter(policy::holder kind) {
  if (kind == policy::holder::user) return "UserName";
  return kind == policy::holder::group ? "GroupName" : "RoleName";
}

std::string_view title_of(policy::holder kind) {
  return name_parameter(kind).substr(0, policy::word_of(kind).size());
}

std::string spoken(std::string_view stored) {
  return fmt::format("{} {}", policy::word_of(policy::kind_of(stored)), policy::plain_name(stored));
}

std::string holder_name(const call& at, policy::holder kind) {
  const auto most = kind == policy::holder::group ? group_name_bytes_max : user_name_bytes_max;
  return policy::stored_name(kind, checked_name(at, name_parameter(kind), most), at.account);
}

std::string user_name(const call& at, bool or_self) {
  const bool of_users = at.kind == policy::holder::user && policy::kind_of(at.c.user) == at.kind;
  if (or_self && of_users && !at.find("UserName")) return at.c.user;
  return holder_name(at, at.kind);
}

std::string policy_name(const call& at) {
  return checked_name(at, "PolicyName", policy_name_bytes_max);
}

std::string new_policy_name(const call& at) {
  return accounts::qualified(at.account, policy_name(at));
}

std::string policy_named_by(const call& at, const std::string& arn) {
  auto name = policy::policy_of_arn(arn, at.account);
  if (!policy::valid_name(accounts::local_name(name), policy_name_bytes_max) && !aws_policy(name))
    throw error("NoSuchEntity", "Policy " + arn + " does not exist; ARNs of policies are " +
                                    policy::policy_arn(accounts::qualified(at.account, "NAME")));
  return name;
}

std::string policy_of_arn(const call& at) {
  return policy_named_by(at, text(at, "PolicyArn", 2048));
}

std::string own_policy_of_arn(const call& at) {
  auto name = policy_of_arn(at);
  if (aws_policy(name))
    throw error("AccessDenied", "Nobody changes a policy of AWS: make your own.");
  return name;
}

std::string policy_document(const call& at, std::string_view name,
                            policy::reading (*read)(std::string_view)) {
  auto document = policy::within(policy::user_document_bytes_max, text(at, name, 128 * 1024));
  auto got = read(document);
  if (got.read) got.mistake = policy::never_matches(*got.read);
  if (!got.mistake.empty()) throw error("MalformedPolicyDocument", got.mistake);
  return document;
}

std::string new_path(const call& at) {
  if (!at.find("Path")) return {};
  auto path = text(at, "Path", 512);
  if (!path.starts_with('/') || !path.ends_with('/') ||
      !std::ranges::all_of(path, [](char c) { return c > ' ' && c <= '~'; }))
    throw invalid("Path", "must begin and end with /, and be of ASCII without blanks");
  return path == "/" ? std::string() : path;
}

bool has_path(const call& at, const v1::Particulars& of) {
  const auto* prefix = at.find("PathPrefix");
  return !prefix || *prefix == "/" || of.path().starts_with(*prefix);
}

page read_page(const call& at) {
  page out;
  out.items_max = number(at, "MaxItems", 1, 1000).value_or(out.items_max);
  if (const auto* given = at.find("Marker")) {
    const auto after = crypto::from_hex(*given);
    if (!after) throw invalid("Marker", "must be that of an answer before");
    out.after = *after;
  }
  return out;
}

// What it continues after may hold bytes that XML cannot say.
void write_page(call& at, bool truncated, const std::string& next_after) {
  at.xml.boolean("IsTruncated", truncated);
  if (truncated) at.xml.text("Marker", crypto::hex(next_after));
}

task<v1::QueryReply> ask_root(call& at, v1::PartitionQuery query) {
  auto root = s3::to_root();
  auto reply = co_await s3::ask(at.c, std::move(root), std::move(query));
  co_return reply;
}

task<std::optional<std::string>> policy_in_any_case(call& at, std::string name) {
  v1::PartitionQuery query;
  query.mutable_get_policy()->set_name(std::move(name));
  query.mutable_get_policy()->set_any_case(true);
  const auto found = co_await ask_root(at, std::move(query));
  co_return found.policies().empty() ? std::nullopt : std::optional(found.policies(0).name());
}

task<void> use_stored_names(call& at, bool creates) {
  const auto value_of = [&](std::string_view name) -> std::string& {
    return std::ranges::find(at.parameters, name, &s3::parameter::name)->value;
  };
  for (const auto kind : {policy::holder::user, policy::holder::group, policy::holder::role}) {
    if (!at.find(name_parameter(kind)) || (creates && kind == at.kind)) continue;
    v1::PartitionQuery query;
    query.mutable_get_user()->set_name(holder_name(at, kind));
    query.mutable_get_user()->set_any_case(true);
    const auto found = co_await ask_root(at, std::move(query));
    if (!found.has_user()) continue;
    value_of(name_parameter(kind)) = policy::plain_name(found.user().name());
    const auto* given = at.find("PolicyName");
    const auto& own = found.user().inline_policies();
    if (!given || std::ranges::contains(own, *given)) continue;
    for (const auto& name : own)
      if (s3::lower(name) == s3::lower(*given)) value_of("PolicyName") = name;
  }
  if (!at.find("PolicyArn")) co_return;
  if (const auto name = co_await policy_in_any_case(at, policy_of_arn(at)))
    value_of("PolicyArn") = policy::policy_arn(*name);
}

task<v1::QueryReply> get_user(call& at, std::string name) {
  v1::PartitionQuery query;
  query.mutable_get_user()->set_name(name);
  auto reply = co_await ask_root(at, std::move(query));
  if (reply.status() == status::NO_SUCH_KEY)
    throw no_such(policy::word_of(policy::kind_of(name)), name);
  s3::expect_ok(reply.status());
  co_return reply;
}

task<v1::PolicyRecord> get_policy(call& at, std::string user, std::string name) {
  v1::PartitionQuery query;
  query.mutable_get_policy()->set_user(user);
  query.mutable_get_policy()->set_name(name);
  auto reply = co_await ask_root(at, std::move(query));
  if (reply.status() == status::NO_SUCH_KEY && user.empty() && aws_policy(name))
    co_return *aws_policy(name);
  if (reply.status() == status::NO_SUCH_KEY) throw no_such("policy", name);
  s3::expect_ok(reply.status());
  if (reply.policies().empty()) throw error("ServiceFailure", "The policy was not read.");
  co_return reply.policies(0);
}

task<v1::PolicyRecord> managed_policy(call& at) { return get_policy(at, {}, policy_of_arn(at)); }

task<v1::PolicyRecord> policy_to_change(call& at) {
  return get_policy(at, {}, own_policy_of_arn(at));
}

task<void> store_if_of_aws(call& at, std::string name) {
  const auto* known = aws_policy(name);
  if (!known) co_return;
  v1::Command command;
  command.mutable_put_policy()->set_name(name);
  command.mutable_put_policy()->set_document(known->document());
  command.mutable_put_policy()->set_must(v1::PutPolicy::CREATE);
  auto root = s3::to_root();
  const auto reply = co_await s3::execute(at.c, std::move(root), std::move(command));
  if (reply.status() != status::OK && reply.status() != status::ALREADY_EXISTS)
    throw refusal_of(reply.status(), "policy " + std::string(policy::plain_name(name)));
}

task<v1::QueryReply> user_to_change(call& at, std::string name) {
  auto found = co_await get_user(at, std::move(name));
  if (found.user().root() && !at.c.root_user)
    throw error("AccessDenied", "Only the root user changes the root user, or sees its keys.");
  co_return found;
}

task<v1::QueryReply> user_with_policies(call& at, std::string name) {
  auto found = co_await user_to_change(at, std::move(name));
  if (found.user().root())
    throw error("UnmodifiableEntity", "The root user may do everything: it has no policies.");
  co_return found;
}

std::vector<cached_item_name> keys_of(const v1::QueryReply& user) {
  std::vector<cached_item_name> out;
  for (const auto& key : user.access_keys())
    out.push_back({cached::user, key.access_key()});
  return out;
}

task<v1::CommandReply> change(call& at, v1::Command command, std::vector<cached_item_name> items,
                              std::string what) {
  auto root = s3::to_root();
  auto reply = co_await at.c.world.execute(std::move(root), std::move(command));
  // A cache that does not answer takes nothing from the change itself: it hears of it from a queue.
  for (const auto& item : items) {
    if (planted(bug::own_node_not_told)) break;
    cache_written forgotten;
    forgotten.key = item.key;
    co_await at.c.world.end_write(item.type, std::move(forgotten));
  }
  if (!reply && s3::surely_not_run(reply.error())) throw to_iam(s3::error_of(reply.error()));
  if (!reply) throw unknown_outcome(what);
  if (reply->status() != status::OK) throw refusal_of(reply->status(), what);
  co_return std::move(*reply);
}

}  // namespace dunlin::iam
