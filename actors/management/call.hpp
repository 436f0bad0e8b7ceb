/// CALL: one action of IAM's query protocol while it runs: its parameters, what it answers, and the
/// steps that actions share. Actions throw `failure`; what they have answered else is in `xml`.
#pragma once

#include "actors/management/iam_error.hpp"
#include "actors/s3_gateway/context.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/xml.hpp"
#include "runtime/policy/read_document.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::iam {

using s3::task;

inline constexpr std::size_t user_name_bytes_max = 64;
inline constexpr std::size_t policy_name_bytes_max = 128;
inline constexpr std::size_t group_name_bytes_max = 120;  ///< as it is stored it has 128 at most
inline constexpr int groups_of_user_max = 10;
inline constexpr std::uint32_t listed_at_once = 1000;  ///< by the root partition

struct call {
  s3::context& c;
  std::vector<s3::parameter> parameters{};
  s3::xml_writer xml{};                        ///< open at the action's result
  policy::holder kind = policy::holder::user;  ///< of whom the action is about
  std::string
      account{};  ///< in which names are looked up: the caller's, or that of a role that is granted

  const std::string* find(std::string_view name) const;
};

// ---- parameters; these throw ValidationError and MissingParameter ----

failure missing(std::string_view name);
std::string text(const call& at, std::string_view name, std::size_t bytes_max);
std::string checked_name(const call& at, std::string_view parameter, std::size_t bytes_max);
bool flag(const call& at, std::string_view name);
std::optional<std::uint32_t> number(const call& at, std::string_view name, std::uint32_t least,
                                    std::uint32_t most);
/// NAME.member.1FIELD, NAME.member.2FIELD …
std::vector<std::string> members(const call& at, std::string_view name,
                                 std::string_view field = {});
s3::stored_headers tags_given(const call& at);

std::string_view title_of(policy::holder kind);        ///< "User"
std::string_view name_parameter(policy::holder kind);  ///< "UserName"
/// "group staff", of a stored name.
std::string spoken(std::string_view stored);
/// As it is stored.
std::string holder_name(const call& at, policy::holder kind);
/// That of call::kind; without UserName the user who asks, where `or_self`.
std::string user_name(const call& at, bool or_self = false);
std::string policy_name(const call& at);
/// The stored name of a managed policy that is being created.
std::string new_policy_name(const call& at);
/// The stored name. Throws NoSuchEntity for an ARN that is none of this account's policies.
std::string policy_named_by(const call& at, const std::string& arn);
/// Of PolicyArn. The second throws AccessDenied for a policy of AWS.
std::string policy_of_arn(const call& at);
std::string own_policy_of_arn(const call& at);
/// Throws MalformedPolicyDocument for one that is not understood, or could never match.
std::string policy_document(const call& at, std::string_view name = "PolicyDocument",
                            policy::reading (*read)(std::string_view) = policy::read_user_document);
/// Path, as it is stored: empty for "/".
std::string new_path(const call& at);
/// Whether it lies below PathPrefix.
bool has_path(const call& at, const v1::Particulars& of);
/// MaxItems and Marker.
struct page {
  std::uint32_t items_max = 100;
  std::string after;
};
page read_page(const call& at);
/// IsTruncated and Marker.
void write_page(call& at, bool truncated, const std::string& next_after);
/// For lists that come whole: calls `write` for those on the page, ascending.
template <class Names, class Write>
void write_names(call& at, const Names& names, std::string_view list, Write write) {
  const auto wanted = read_page(at);
  std::string last;
  std::uint32_t listed = 0;
  bool truncated = false;
  at.xml.open(list);
  for (const auto& name : names) {
    if (name <= wanted.after && !wanted.after.empty()) continue;
    if ((truncated = listed == wanted.items_max)) break;
    write(name);
    last = name;
    ++listed;
  }
  at.xml.close();
  write_page(at, truncated, last);
}

// ---- the root partition ----

task<v1::QueryReply> ask_root(call& at, v1::PartitionQuery query);

/// Returns the stored name of the managed policy that has this name in any case.
task<std::optional<std::string>> policy_in_any_case(call& at, std::string name);
/// Gives the names in the parameters the case with which they are stored, so that the check of
/// rights sees the true ARN. `creates`: the name of call::kind is a new one.
task<void> use_stored_names(call& at, bool creates);

/// Linearizable reads. Throw NoSuchEntity.
task<v1::QueryReply> get_user(call& at, std::string name);
task<v1::PolicyRecord> get_policy(call& at, std::string user, std::string name);
/// That of PolicyArn; the second not of AWS.
task<v1::PolicyRecord> managed_policy(call& at);
task<v1::PolicyRecord> policy_to_change(call& at);
/// Before a policy is used: one of AWS's own is stored, unless it is already.
task<void> store_if_of_aws(call& at, std::string name);

/// A user that is about to be changed. The root user is changed by itself only: whoever may give it
/// a key could be it. Throws AccessDenied.
task<v1::QueryReply> user_to_change(call& at, std::string name);
/// The same where its rights are about to change, which the root user's cannot.
task<v1::QueryReply> user_with_policies(call& at, std::string name);

/// An item of the node's near caches that a command changes.
struct cached_item_name {
  std::string_view type;
  std::string key;
};
std::vector<cached_item_name> keys_of(const v1::QueryReply& user);

/// Runs it; whatever came of it, the node's near caches forget the items before the client hears
/// of it. `what`: names it in the answer where the outcome is unknown. Throws unless it is OK.
task<v1::CommandReply> change(call& at, v1::Command command, std::vector<cached_item_name> items,
                              std::string what);

}  // namespace dunlin::iam
