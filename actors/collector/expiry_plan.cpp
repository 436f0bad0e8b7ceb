#include "actors/collector/expiry_plan.hpp"

#include "messages/clock_jump.hpp"

#include "actors/collector/collector_plan.hpp"
#include "messages/bucket_hash.hpp"
#include "messages/walks/protocol.hpp"
#include "runtime/lifecycle/due.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::collector {

using removal = v1::RemoveVersions::One;

static constexpr std::int64_t stillness_ms_max = 60'000;

bool is_walked_by(const v1::ClusterMap& map, const node_id& self, const std::string& bucket_id,
                  std::int64_t hour) {
  const auto nodes = storage_nodes(map);
  if (nodes.empty()) return false;
  const auto turn = (bucket_hash(bucket_id) / 2 + static_cast<std::uint64_t>(hour)) % nodes.size();
  return *std::next(nodes.begin(), static_cast<std::ptrdiff_t>(turn)) == self;
}

std::set<std::string> keys_ended_by(const std::vector<v1::Command>& commands) {
  std::set<std::string> keys;
  for (const auto& command : commands) {
    if (command.has_abort_upload()) keys.insert(command.abort_upload().key());
    for (const auto& one : command.remove_versions().all())
      keys.insert(one.key());
  }
  return keys;
}

void spare_keys(std::vector<v1::Command>& commands, const std::set<std::string>& keys) {
  const auto is_spared = [&](const auto& one) { return keys.contains(one.key()); };
  for (auto& command : commands) {
    if (!command.has_remove_versions()) continue;
    auto& all = *command.mutable_remove_versions()->mutable_all();
    all.erase(std::remove_if(all.begin(), all.end(), is_spared), all.end());
  }
  std::erase_if(commands, [&](const v1::Command& one) {
    return one.has_abort_upload()
               ? is_spared(one.abort_upload())
               : one.has_remove_versions() && one.remove_versions().all().empty();
  });
}

static bool has_come(const std::optional<lifecycle::due>& when, std::int64_t now_ms) {
  return when && when->at_ms <= now_ms;
}

static removal& add_removal(v1::RemoveVersions& to, const v1::ListedObject& one) {
  auto& made = *to.add_all();
  made.set_key(one.key());
  return made;
}

void expiry_plan::end_key(v1::RemoveVersions& to) {
  noncurrent_ = 0;
  if (!marker_) return;
  auto& made = add_removal(to, *marker_);
  made.mutable_version()->set_id(marker_->version());
  made.set_only(removal::LONE_MARKER);
  marker_.reset();
}

// This only renames the storage class. A recoder moves the bytes later.
void expiry_plan::judge_transition(const v1::LifecycleRules& rules, const v1::ListedObject& one,
                                   std::int64_t now_ms) {
  const auto to = lifecycle::transition_due(
      rules, {one.key(), one.size(), one.tags()}, one.storage_class(),
      one.noncurrent() ? last_->modified_ms() : one.modified_ms(),
      one.noncurrent() ? std::optional{noncurrent_} : std::nullopt, now_ms, day_ms_);
  if (to.empty()) return;
  auto& change = *transitions_.emplace_back().mutable_change_object();
  change.set_bucket_id(bucket_id_);
  change.set_key(one.key());
  change.mutable_version()->set_id(one.version());
  change.mutable_precondition()->set_if_tick(one.tick());
  change.set_storage_class(std::string(to));
}

void expiry_plan::judge(const v1::LifecycleRules& rules, const v1::ListedObject& one,
                        std::int64_t now_ms, v1::RemoveVersions& to) {
  // A page behind a null version that was replaced meanwhile begins with younger ones than that.
  const bool goes_on =
      last_ && last_->key() == one.key() && one.modified_ms() <= last_->modified_ms();
  if (!goes_on || !one.noncurrent()) end_key(to);
  if (!one.delete_marker() && (goes_on || !one.noncurrent())) judge_transition(rules, one, now_ms);
  const lifecycle::subject what{one.key(), one.size(), one.tags()};
  if (!one.noncurrent() && one.delete_marker()) {
    if (has_come(lifecycle::of_lone_marker(rules, one.key(), one.modified_ms(), day_ms_), now_ms))
      marker_ = one;
  } else if (!one.noncurrent()) {
    if (has_come(lifecycle::of_current(rules, what, one.modified_ms(), day_ms_), now_ms))
      add_removal(to, one).mutable_precondition()->set_if_tick(one.tick());
  } else if (goes_on && has_come(lifecycle::of_noncurrent(rules, what, last_->modified_ms(),
                                                          noncurrent_++, day_ms_),
                                 now_ms)) {
    auto& made = add_removal(to, one);
    made.mutable_version()->set_id(one.version());
    made.mutable_precondition()->set_if_tick(one.tick());
    made.set_only(removal::NONCURRENT);
  } else {
    marker_.reset();
  }
  last_ = one;
}

std::vector<v1::Command> expiry_plan::on_versions(const v1::LifecycleRules& rules,
                                                  const v1::QueryReply& listed,
                                                  std::int64_t now_ms) {
  v1::RemoveVersions remove;
  for (auto one : listed.objects()) {
    one.set_modified_ms(age_start_ms(listed.accepted_jumps(), one.modified_ms()));
    judge(rules, one, now_ms, remove);
  }
  if (!listed.truncated()) end_key(remove);
  std::vector<v1::Command> commands;
  for (int i = 0; i < remove.all_size(); ++i) {
    if (i % walks::removals_at_once == 0)
      commands.emplace_back().mutable_remove_versions()->set_bucket_id(bucket_id_);
    *commands.back().mutable_remove_versions()->add_all() = remove.all(i);
  }
  std::ranges::move(transitions_, std::back_inserter(commands));
  transitions_.clear();
  return commands;
}

std::vector<v1::Command> expiry_plan::on_uploads(const v1::LifecycleRules& rules,
                                                 const v1::QueryReply& listed,
                                                 std::int64_t now_ms) {
  std::vector<v1::Command> commands;
  for (const auto& one : listed.uploads()) {
    const auto since_ms = age_start_ms(listed.accepted_jumps(), one.record().initiated_ms());
    if (!has_come(lifecycle::of_upload(rules, one.key(), since_ms, day_ms_), now_ms)) continue;
    auto& abort = *commands.emplace_back().mutable_abort_upload();
    abort.set_bucket_id(bucket_id_);
    abort.set_key(one.key());
    abort.set_upload_id(one.record().upload_id());
  }
  return commands;
}

bool expiry_plan::needs_fresh_time(const v1::QueryReply& listed, std::int64_t now_ms) {
  return met_.insert(listed.partition()).second &&
         listed.leader_time_ms() + std::min(stillness_ms_max, day_ms_ / 8) < now_ms;
}

std::vector<v1::Command> expiry_plan::on_page(const v1::LifecycleRules& rules,
                                              const v1::QueryReply& listed, std::int64_t now_ms) {
  // One clock that is a year ahead must delete nothing.
  now_ms = std::min(now_ms, listed.leader_time_ms());
  return listed.uploads().empty() ? on_versions(rules, listed, now_ms)
                                  : on_uploads(rules, listed, now_ms);
}

}  // namespace dunlin::collector
