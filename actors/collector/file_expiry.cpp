#include "actors/collector/file_expiry.hpp"

#include "actors/collector/expiry_record.hpp"
#include "messages/files/lifecycle.hpp"
#include "messages/majority.hpp"
#include "runtime/files/calls.hpp"
#include "runtime/lifecycle/due.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::collector {

/// Clients wait behind the log entry that removes them.
static constexpr int files_removed_at_once = 16;

file_expiry::file_expiry(jobs::context& work, const collector_options& options,
                         const v1::BucketRecord& bucket)
    : work_(work),
      options_(options),
      bucket_(bucket),
      setup_(std::make_shared<cluster_io::setup>()) {
  setup_->node = options.self;
  setup_->router = options.map.router;
  setup_->send_callback = options.send_callback;
  setup_->metadata_timeout = options.timeout;
  setup_->random = {std::shared_ptr<void>(), options.random};  // it outlives the collectors
}

std::optional<std::string> file_expiry::common_prefix() const {
  const auto rules = setting_of<v1::LifecycleRules>(bucket_, v1::BucketSetting::LIFECYCLE)
                         .value_or(v1::LifecycleRules());
  std::optional<std::string> common;
  for (const auto& rule : rules.rules()) {
    if (!files::expires_files(rule)) continue;
    if (!common) common = rule.prefix();
    common->erase(std::ranges::mismatch(*common, rule.prefix()).in1, common->end());
  }
  return common;
}

/// A client bounds its total wait, so each call gets its own.
cluster_io::actor_client file_expiry::new_client() const {
  return {work_.actor(), setup_, "", [&work = work_] { work.tidy(); }};
}

const v1::LifecycleRule* file_expiry::rule_ending(const v1::ListedObject& file,
                                                  const v1::LifecycleRules& rules) const {
  if (file.key().ends_with('/')) return nullptr;
  const auto due = lifecycle::of_current(rules, {file.key(), file.size(), file.tags()},
                                         file.modified_ms(), options_.lifecycle_day.count());
  return due && due->at_ms <= options_.clock->now_ms() ? due->by : nullptr;
}

void file_expiry::keep_due(file_list& listed, const v1::LifecycleRules& rules) const {
  std::erase_if(listed, [&](const auto& one) { return rule_ending(one, rules) == nullptr; });
}

task<void> file_expiry::confirm(v1::ListedObject& file) {
  files::Query query;
  query.set_inode(file.place());
  query.set_list_file(file.key());
  const auto shard = files::shard_key(files::shard_of(file.place()));
  auto asking = work_.ask(cluster_io::to_bucket(bucket_.id()),
                          majority::of_replicas(files::protocol.query(bucket_.id(), shard, query)));
  const auto all = co_await asking;
  if (majority::confirms(all, &v1::QueryReply::has_clock_jump)) met_clock_jump_ = true;
  const auto is_alike = [&file](const v1::QueryReply& answer) {
    files::Reply reply;
    if (!reply.ParseFromString(answer.payload()) || reply.listing().objects_size() != 1)
      return false;
    // Only the listing knows of renamed directories, which can only make a file younger.
    auto row = reply.listing().objects(0);
    row.set_modified_ms(std::max(row.modified_ms(), file.modified_ms()));
    return row.SerializeAsString() == file.SerializeAsString();
  };
  if (!majority::confirms(all, is_alike)) file.clear_key();
}

task<bool> file_expiry::keep_confirmed(file_list& listed) {
  auto confirming =
      coro::side_by_side(listed.size(), [&](std::size_t index) { return confirm(listed[index]); });
  co_await confirming;
  const auto doubted = std::erase_if(listed, [](const auto& one) { return one.key().empty(); });
  if (met_clock_jump_) listed.clear();
  co_return doubted == 0;
}

task<std::uint64_t> file_expiry::remove_some(file_list& listed, const v1::LifecycleRules& rules) {
  files::Command command;
  auto& expiry = *command.mutable_expiry();
  expiry.set_day_ms(options_.lifecycle_day.count());
  std::set<const v1::LifecycleRule*> sent;
  auto& wishes = *command.mutable_remove_objects()->mutable_all();
  for (const auto& file : listed) {
    if (wishes.size() == files_removed_at_once) break;
    if (const auto* rule = rule_ending(file, rules); rule && sent.insert(rule).second)
      *expiry.mutable_rules()->add_rules() = *rule;
    auto& wish = *wishes.Add();
    wish.set_key(file.key());
    // Two files in different partitions may have the same tick.
    wish.mutable_precondition()->set_if_tick(file.tick());
    wish.mutable_precondition()->add_if_match(file.etag());
  }
  auto cluster = new_client();
  cluster.cause.emplace().set_operation(v1::Cause::LIFECYCLE);
  files::tune(cluster, files::settings_of(bucket_), command);
  expiry_record removed(options_.audit_sink, bucket_, command.remove_objects());
  const auto reply = co_await files::call(cluster, bucket_.id(), command);
  const auto& outcomes = reply.removals();
  removed.on_reply(outcomes, [](int one, const audit::object_result&) { return one == files::OK; });
  if (reply.error() == files::ERR_DELAY && !reply.callbacks().empty()) {
    // A later walk finds these files without their delegations.
    is_postponed_ = true;
    const auto is_delegated = [&](const v1::ListedObject& file) {
      return std::ranges::count(reply.callbacks(), file.place(), &files::Callback::inode) > 0;
    };
    if (std::erase_if(listed, is_delegated) == 0) listed.erase(listed.begin());
    co_return 0;
  }
  if (reply.error() == files::ERR_DELAY) throw jobs::failure{"the backlog of its events is full"};
  if (outcomes.empty())
    throw jobs::failure{"its files cannot be removed: " + files::Error_Name(reply.error())};
  if (std::ranges::count(outcomes, files::ERR_GRACE) > 0) met_clock_jump_ = true;
  if (std::ranges::count(outcomes, files::ERR_DELAY) > 0) is_postponed_ = true;
  listed.erase(listed.begin(), met_clock_jump_ ? listed.end() : listed.begin() + outcomes.size());
  co_return std::ranges::count(outcomes, files::OK);
}

}  // namespace dunlin::collector
