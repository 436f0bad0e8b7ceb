#include "actors/management/actions.hpp"
#include "actors/management/answer.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace dunlin::iam {

namespace {

task<void> join(call& at, bool leave) {
  const auto group = user_name(at), name = holder_name(at, policy::holder::user);
  const auto user = co_await user_with_policies(at, name);
  v1::Command command;
  auto& join = *command.mutable_join_group();
  join.set_user(name);
  join.set_group(group);
  join.set_leave(leave);
  auto items = keys_of(user);
  auto what = spoken(name) + (leave ? " leaves " : " joins ") + spoken(group);
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

}  // namespace

task<void> add_user_to_group(call& at) { return join(at, false); }
task<void> remove_user_from_group(call& at) { return join(at, true); }

task<void> get_group(call& at) {
  const auto name = user_name(at);
  const auto found = co_await get_user(at, name);
  write_holder(at.xml, "Group", found.user());
  const holder_filter is_member = [&name](const v1::UserRecord& one) {
    return std::binary_search(one.groups().begin(), one.groups().end(), name);
  };
  co_await write_holders(at, policy::holder::user, is_member);
}

task<void> list_groups_for_user(call& at) {
  auto name = user_name(at);
  const auto user = co_await get_user(at, std::move(name));
  std::map<std::string, v1::UserRecord> groups;
  for (const auto& group : user.user().groups()) {
    const auto found = co_await get_user(at, group);
    groups[group] = found.user();
  }
  write_names(at, user.user().groups(), "Groups",
              [&](const std::string& group) { write_holder(at.xml, "member", groups[group]); });
}

}  // namespace dunlin::iam
