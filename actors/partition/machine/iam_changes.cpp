// What changes of users, groups, roles and policies besides their keys and attachments.
#include "actors/partition/machine/commands.hpp"

#include <algorithm>
#include <set>

namespace dunlin::machine {

static constexpr std::size_t groups_of_user_max = 10;
static constexpr int policy_versions_max = 5;

/// Follows only the spellings with which some row begins.
std::optional<std::string> row_in_any_case(const context& at, table in, const std::string& begin,
                                           std::string_view rest) {
  if (rest.empty()) return at.store.get(in, begin) ? std::optional(begin) : std::nullopt;
  std::string spellings(1, rest.front());
  if (const auto small = rest.front() | 0x20; small >= 'a' && small <= 'z')
    spellings += static_cast<char>(rest.front() ^ 0x20);
  for (const auto letter : spellings) {
    bool begins = false;
    each(at.store, in, begin + letter, [&](auto, auto) { return !(begins = true); });
    if (!begins) continue;
    if (auto found = row_in_any_case(at, in, begin + letter, rest.substr(1))) return found;
  }
  return {};
}

bool has_user_in_any_case(const context& at, std::string_view name) {
  return row_in_any_case(at, table::users, {}, name).has_value();
}

v1::CommandReply apply(context& at, const v1::ChangeUser& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  auto user = find_user_named(at, command.name());
  if (!user) return reply(status::NO_SUCH_KEY);
  if (user->tick() != command.if_tick()) return reply(status::PRECONDITION_FAILED);
  *user->mutable_particulars() = command.particulars();
  if (command.new_trust()) user->set_trust_tick(at.state.tick());
  if (!small_enough(*user)) return reply(status::INVALID);
  return reply(status::OK, store_user(at, *user));
}

v1::CommandReply apply(context& at, const v1::JoinGroup& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  auto user = find_user_named(at, command.user());
  auto group = find_user_named(at, command.group());
  if (!user || !group) return reply(status::NO_SUCH_KEY);
  if (user->root() || command.user() == command.group()) return reply(status::INVALID);
  std::set<std::string> groups(user->groups().begin(), user->groups().end());
  if (command.leave() && groups.erase(group->name()) == 0) return reply(status::NO_SUCH_KEY);
  if (!command.leave() && !groups.insert(group->name()).second)
    return reply(status::OK, user->tick());
  if (groups.size() > groups_of_user_max) return reply(status::AT_LIMIT);
  *user->mutable_groups() = {groups.begin(), groups.end()};
  group->set_members(command.leave() ? group->members() - 1 : group->members() + 1);
  store_user(at, *group);
  return reply(status::OK, store_user(at, *user));
}

v1::CommandReply apply(context& at, const v1::ChangePolicy& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  if (!is_short_name(command.name())) return reply(status::INVALID);
  auto policy = find_policy(at, command.name());
  if (!policy) return reply(status::NO_SUCH_KEY);
  if (policy->tick() != command.if_tick()) return reply(status::PRECONDITION_FAILED);
  *policy->mutable_particulars() = command.particulars();
  policy->set_last_version(std::max(policy->last_version(), policy->version()));
  policy->clear_others();
  policy->clear_document();
  for (auto one : command.versions()) {
    if (one.created_ms() == 0) one.set_created_ms(at.stamp_ms());
    policy->set_last_version(std::max(policy->last_version(), one.version()));
    if (one.version() != command.default_version()) {
      *policy->add_others() = std::move(one);
      continue;
    }
    policy->set_version(one.version());
    policy->set_document(one.document());
    policy->set_changed_ms(one.created_ms());
  }
  if (policy->document().empty() || command.versions_size() > policy_versions_max ||
      !small_enough(*policy))
    return reply(status::INVALID);
  return reply(status::OK, store_policy(at, *policy));
}

}  // namespace dunlin::machine
