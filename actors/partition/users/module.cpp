#include "actors/partition/users/module.hpp"

#include "actors/partition/machine/directory.hpp"
#include "messages/users/protocol.hpp"

#include <boost/algorithm/string/predicate.hpp>

namespace dunlin::users {

namespace {

using namespace machine;

status::Status judge_rename(const context& at, const Rename& wish,
                            const std::optional<v1::UserRecord>& user) {
  if (!at.root() || follows_a_home(at) || !is_short_name(wish.new_name()) ||
      accounts::of(wish.name()) != accounts::of(wish.new_name()))
    return status::INVALID;
  if (const auto world = find_world(at); world && !world->world().successor().empty())
    return status::FENCED;
  if (!user) return status::NO_SUCH_KEY;
  if (user->root()) return status::INVALID;
  if (user->tick() != wish.if_tick()) return status::PRECONDITION_FAILED;
  if (find_user_named(at, wish.new_name()) ||
      (!boost::iequals(wish.name(), wish.new_name(), std::locale::classic()) &&
       has_user_in_any_case(at, wish.new_name())))
    return status::ALREADY_EXISTS;
  return owns_buckets(at, wish.name()) ? status::IN_USE : status::OK;
}

status::Status rename_user(module_writer& rows, const Rename& wish, Nothing&) {
  auto& at = rows.partition();
  auto user = find_user_named(at, wish.name());
  if (const auto code = judge_rename(at, wish, user); code != status::OK || !user) return code;
  const auto all_keys = keys_of(at, wish.name());
  user->set_name(wish.new_name());
  user->mutable_particulars()->set_path(wish.path());
  // Policies that were written for an earlier user of the new name do not mean this one.
  user->set_born(at.state.tick() + 1);
  user->clear_home_born();
  if (!small_enough(*user)) return status::INVALID;
  // Regions apply the changes in this order, so the user never lacks one of its policies there.
  for (const auto& name : user->inline_policies())
    if (auto policy = find_policy(at, keys::policy(wish.name(), name))) {
      policy->set_user(wish.new_name());
      store_policy(at, *policy);
    }
  at.count_one_less(counted::users, wish.name());
  at.store.erase(table::users, wish.name());
  replace_user(at, *user, all_keys);
  note_change(at, v1::DirectoryItem::USER, wish.name());
  for (const auto& name : user->inline_policies())
    erase_policy(at, keys::policy(wish.name(), name));
  return status::OK;
}

status::Status refuse_query(const module_reader&, const Nothing&, Nothing&) {
  return status::INVALID;
}

}  // namespace

machine::module_spec rename_commands() { return {protocol, {}, rename_user, refuse_query}; }

}  // namespace dunlin::users
