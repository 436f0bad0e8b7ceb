/// One call of MinIO's admin API while it runs, and the handlers. They throw `failure`.
#pragma once

#include "actors/management/call.hpp"

#include <boost/json.hpp>

namespace dunlin::iam::minio {

namespace json = boost::json;
using parameters = std::vector<s3::parameter>;
using name_list = std::vector<std::string>;

/// After this very message, `mc admin accesskey ls` asks for the caller's own keys instead of all.
inline constexpr std::string_view plain_denial = "Access Denied.";

struct admin_call {
  s3::context& c;
  std::string body{};        ///< decrypted
  json::object fields{};     ///< of the body, if it is a JSON object
  bool is_recorded = false;  ///< the audit log has its calls of IAM

  /// Throws MissingParameter if the query lacks it.
  std::string query(std::string_view name) const;
  name_list all_in_query(std::string_view name) const;
  /// These return nothing for a missing field, and throw for one of another type.
  std::string field(std::string_view name) const;
  name_list list_field(std::string_view name) const;
};

/// Runs an action with the caller's rights, records it, and returns its result element.
task<s3::xml_element> run(admin_call& at, std::string action, parameters given = {});
/// The same, but returns nothing if the action fails with this code.
task<std::optional<s3::xml_element>> run_unless(admin_call& at, std::string_view code,
                                                std::string action, parameters given);
/// Returns the members of the result's lists on all pages.
task<std::vector<s3::xml_element>> list(admin_call& at, std::string action, parameters given = {});
/// Returns one field of each member, or its text if `field` is empty.
task<name_list> list_names(admin_call& at, std::string action, std::string_view field,
                           parameters given = {});

/// A user or a group.
struct identity {
  std::string title;  ///< "User" or "Group", as in the names of actions
  std::string name;

  parameters with(parameters others = {}) const {
    others.push_back({title + "Name", name});
    return others;
  }
};

task<name_list> attached_policies(admin_call& at, identity of);
task<name_list> all_users(admin_call& at);
std::string arn_of_policy(const admin_call& at, const std::string& name);
/// Returns the document that means here what this one means to MinIO.
std::string translated(const std::string& document);

using reply = task<json::value>;

// users.cpp
reply add_user(admin_call& at);
reply remove_user(admin_call& at);
reply list_users(admin_call& at);
reply user_info(admin_call& at);
reply set_user_status(admin_call& at);
reply update_group_members(admin_call& at);
reply list_groups(admin_call& at);
reply group_info(admin_call& at);
reply set_group_status(admin_call& at);

// policies.cpp
reply add_policy(admin_call& at);
reply remove_policy(admin_call& at);
reply list_policies(admin_call& at);
reply policy_info(admin_call& at);
reply attach_policies(admin_call& at);
reply detach_policies(admin_call& at);
reply set_policies(admin_call& at);
reply policy_entities(admin_call& at);

// service_accounts.cpp
reply add_service_account(admin_call& at);
reply update_service_account(admin_call& at);
reply delete_service_account(admin_call& at);
reply service_account_info(admin_call& at);
reply list_service_accounts(admin_call& at);
reply list_keys_of_users(admin_call& at);

// cluster.cpp
reply server_info(admin_call& at);
reply get_quota(admin_call& at);
reply set_quota(admin_call& at);

}  // namespace dunlin::iam::minio
