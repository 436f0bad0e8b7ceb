#include "actors/management/actions.hpp"
#include "actors/management/answer.hpp"
#include "messages/cache_types.hpp"

#include <utility>

namespace dunlin::iam {

task<void> create_holder(call& at) {
  const auto name = user_name(at);
  v1::Command command;
  auto& create = *command.mutable_create_user();
  create.set_name(name);
  if (auto given = new_particulars(at)) *create.mutable_particulars() = std::move(*given);
  if (at.kind == policy::holder::role) {
    if (!at.find("AssumeRolePolicyDocument")) throw missing("AssumeRolePolicyDocument");
    co_await describe_role(at, *create.mutable_particulars());
  }
  // Nobody holds a user that has no key; a group or role is its own.
  std::vector<cached_item_name> items;
  if (at.kind != policy::holder::user) {
    create.set_secret(new_secret(at.c.world));
    items.push_back({cached::user, name});
  }
  auto what = spoken(name);
  const auto reply = co_await change(at, std::move(command), std::move(items), std::move(what));
  write_holder(at.xml, title_of(at.kind), reply.user());
}

task<void> get_holder(call& at) {
  auto name = user_name(at, true);
  const auto found = co_await get_user(at, std::move(name));
  write_holder(at.xml, title_of(at.kind), found.user());
}

task<void> list_holders(call& at) {
  const auto on_path = [&at](const v1::UserRecord& one) { return has_path(at, one.particulars()); };
  return write_holders(at, at.kind, on_path);
}

task<void> delete_holder(call& at) {
  const auto name = user_name(at);
  const auto found = co_await user_to_change(at, name);
  v1::Command command;
  command.mutable_delete_user()->set_name(name);
  auto items = keys_of(found);
  auto what = "delete " + spoken(name);
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

}  // namespace dunlin::iam
