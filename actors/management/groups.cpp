#include "actors/management/actions.hpp"
#include "actors/management/answer.hpp"
#include "runtime/policy/arn.hpp"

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

holder_filter is_member_of(const std::string& group) {
  return [group](const v1::UserRecord& one) { return std::ranges::contains(one.groups(), group); };
}

/// Runs an action on a group, without a further check of rights.
task<void> on_group(call& at, task<void> (*run)(call&), std::string group,
                    std::vector<s3::parameter> parameters = {}) {
  call step{.c = at.c, .parameters = std::move(parameters), .kind = at.kind, .account = at.account};
  step.parameters.push_back({"GroupName", std::string(policy::plain_name(group))});
  co_await run(step);
}

/// The new group gets all policies before any member moves, so nobody's rights change meanwhile.
task<void> move_group(call& at, v1::UserRecord from, std::string to, holder_map members) {
  for (const auto& name : from.attached())
    co_await on_group(at, attach_holder_policy, to, {{"PolicyArn", policy::policy_arn(name)}});
  for (const auto& name : from.inline_policies()) {
    const auto own = co_await get_policy(at, from.name(), name);
    co_await on_group(at, put_holder_policy, to,
                      {{"PolicyName", name}, {"PolicyDocument", own.document()}});
  }
  for (const auto& one : members) {
    const std::vector<s3::parameter> member{
        {"UserName", std::string(policy::plain_name(one.first))}};
    co_await on_group(at, add_user_to_group, to, member);
    co_await on_group(at, remove_user_from_group, from.name(), member);
  }
  // Somebody who has joined meanwhile must not lose the policies.
  const auto left = co_await get_user(at, from.name());
  if (left.user().members() > 0) throw error("DeleteConflict", "The group has a new member.");
  for (const auto& name : from.attached())
    co_await on_group(at, detach_holder_policy, from.name(),
                      {{"PolicyArn", policy::policy_arn(name)}});
  for (const auto& name : from.inline_policies())
    co_await on_group(at, delete_holder_policy, from.name(), {{"PolicyName", name}});
  co_await on_group(at, delete_holder, from.name());
}

}  // namespace

task<void> update_group(call& at) {
  const auto found = co_await get_user(at, user_name(at));
  const auto& group = found.user();
  auto wanted = with_new_name_and_path(at, group);
  co_await expect_right_to_rename(at, group, wanted);
  const auto name = user_name(wanted);
  if (name == group.name()) {
    auto particulars = group.particulars();
    particulars.set_path(new_path(wanted));
    co_return co_await change_particulars(at, found, std::move(particulars), false);
  }
  auto members = co_await find_holders(at, policy::holder::user, is_member_of(group.name()));
  for (const auto& [member, record] : members)
    if (record.groups_size() >= groups_of_user_max)
      throw error("LimitExceeded", "A rename needs room for one more group, and " + spoken(member) +
                                       " is in 10 groups.");
  co_await create_holder(wanted);
  try {
    co_await move_group(at, group, name, std::move(members));
  } catch (const failure& why) {
    throw error("ServiceFailure", "The rename is incomplete: " + to_iam(why).message +
                                      " Complete " + spoken(name) + ", and delete " +
                                      spoken(group.name()) + ".");
  }
}

task<void> add_user_to_group(call& at) { return join(at, false); }
task<void> remove_user_from_group(call& at) { return join(at, true); }

task<void> get_group(call& at) {
  const auto name = user_name(at);
  const auto found = co_await get_user(at, name);
  write_holder(at.xml, "Group", found.user());
  co_await write_holders(at, policy::holder::user, is_member_of(name));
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
