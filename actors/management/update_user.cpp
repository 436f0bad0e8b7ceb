// UpdateUser, which changes a user's name or path.
#include "actors/management/actions.hpp"
#include "actors/s3_gateway/access.hpp"
#include "messages/cache_types.hpp"
#include "messages/users/history.hpp"
#include "messages/users/protocol.hpp"
#include "runtime/policy/arn.hpp"

namespace dunlin::iam {

namespace {

task<void> expect_no_buckets(call& at, std::string name) {
  v1::PartitionQuery query;
  query.mutable_list_buckets()->set_owner(name);
  query.mutable_list_buckets()->set_items_max(1);
  const auto found = co_await ask_root(at, query);
  if (!found.buckets().empty())
    throw error("UnmodifiableEntity", "A user that owns buckets cannot be renamed, and " +
                                          spoken(name) + " owns " + found.buckets(0).name() + ".");
}

}  // namespace

call with_new_name_and_path(const call& at, const v1::UserRecord& holder) {
  call made{.c = at.c, .kind = at.kind, .account = at.account};
  const std::string parameter(name_parameter(at.kind));
  const auto* name = at.find("New" + parameter);
  const auto* path = at.find("NewPath");
  made.parameters.push_back(
      {parameter, name ? *name : std::string(policy::plain_name(holder.name()))});
  if (path || !holder.particulars().path().empty())
    made.parameters.push_back({"Path", path ? *path : holder.particulars().path()});
  return made;
}

task<void> expect_right_to_rename(call& at, const v1::UserRecord& holder, const call& wanted) {
  if (at.c.root_user) co_return;
  std::vector<s3::permission> all(1);
  all[0].action = at.kind == policy::holder::user ? "iam:UpdateUser" : "iam:UpdateGroup";
  all[0].resource = policy::user_arn(user_name(wanted), new_path(wanted));
  all[0].facts = policy::facts_of_resource(holder.particulars());
  co_await s3::expect_rights(at.c, std::move(all), false);
}

task<void> update_user(call& at) {
  auto name = user_name(at);
  auto found = co_await user_to_change(at, name);
  if (found.user().root())
    throw error("UnmodifiableEntity", "The name and the path of the root user cannot change.");
  const auto wanted = with_new_name_and_path(at, found.user());
  const auto path = new_path(wanted);
  const auto new_name = user_name(wanted);
  co_await expect_right_to_rename(at, found.user(), wanted);
  if (new_name == name && path == found.user().particulars().path()) co_return;
  if (users::history_of(found.user()).names_size() >= users::former_names_max)
    throw error("LimitExceeded",
                "A user's name and path can change 32 times. Create a new user instead.");
  if (new_name != name) co_await expect_no_buckets(at, name);
  users::Rename rename;
  rename.set_name(name);
  rename.set_if_tick(found.user().tick());
  rename.set_new_name(new_name);
  rename.set_path(path);
  auto items = keys_of(found);
  for (const auto& policy_name : found.user().inline_policies())
    items.push_back({cached::policy, new_name + "/" + policy_name});
  auto command = users::protocol.command("", "", rename);
  auto what = "rename " + spoken(name) + " to " + spoken(new_name);
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

}  // namespace dunlin::iam
