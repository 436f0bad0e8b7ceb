#include "actors/collector/brake_notice.hpp"
#include "actors/collector/collector_jobs.hpp"
#include "actors/collector/expiry_plan.hpp"
#include "actors/collector/expiry_record.hpp"
#include "actors/collector/file_expiry.hpp"
#include "actors/collector/second_opinion.hpp"
#include "messages/bucket_settings.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/files/calls.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/walks/bucket_walk.hpp"

namespace dunlin::collector {
namespace {

using walks::after_page;

/// Applies the lifecycle rules of one bucket once. `position` says where a failed walk has stopped.
class bucket_expiry {
public:
  bucket_expiry(jobs::context& work, const collector_options& options,
                const v1::BucketRecord& bucket, const jobs::progress& run,
                walks::Position& position)
      : work_(work),
        options_(options),
        bucket_(bucket),
        run_(run),
        position_(position),
        files_(work, options, bucket),
        plans_(static_cast<std::size_t>(position.pieces_size()),
               expiry_plan(bucket.id(), options.lifecycle_day.count())) {}

  task<void> walk() {
    if (files::is_file_bucket(bucket_) && position_.pieces(0).stage() == walks::Piece::VERSIONS)
      if (!co_await walk_files()) co_return;
    co_await run_walk({}, [this](walks::page& read) { return expire_page(read); });
  }

  bool is_complete() const { return walks::is_done(position_) && !has_doubts_; }
  bool has_doubts() const { return has_doubts_; }
  std::uint64_t ended() const { return ended_; }

private:
  task<void> run_walk(walks::walk_options given, walks::bucket_walk::visitor visit) {
    given.page_items = options_.expiry_items;
    given.with_tags = true;
    given.least_pause = options_.expiry_pause;
    const walks::source from{
        .ask =
            [this](v1::PartitionQuery query) {
              return work_.ask(cluster_io::to_bucket(bucket_.id()), std::move(query));
            },
        .file_client =
            [this] {
              return std::shared_ptr<cluster_io::actor_client>(new auto(files_.new_client()));
            },
        .sleep = [this](std::chrono::milliseconds span) { return work_.sleep(span); },
        .now = [this] { return work_.now(); }};
    walks::bucket_walk pages(from, bucket_, std::move(given), position_);
    co_await pages.run(std::move(visit));
  }

  task<after_page> expire_page(walks::page& read) {
    const auto& listed = read.listed;
    // The rules are read after each page, not before: one that was taken back ends nothing that
    // was written since, however long this node has stood still.
    const auto ruling = co_await read_ruling();
    if (!ruling || listed.has_clock_jump()) co_return after_page::stop;
    auto& plan = plans_[read.piece];
    if (listed.status() == v1::CommandReply::OK &&
        plan.needs_fresh_time(listed, options_.clock->now_ms())) {
      v1::Command nothing;
      nothing.mutable_forget_garbage();
      auto to = cluster_io::to_bucket(bucket_.id());
      if (listed.partition() != 0) to.set_partition(listed.partition());
      co_await work_.execute(std::move(to), std::move(nothing));
      co_return after_page::list_again;
    }
    auto commands = plan.on_page(ruling->rules, listed, options_.clock->now_ms());
    co_await drop_unconfirmed(commands, read, ruling->bucket);
    for (const auto& one : commands) {
      co_await execute(one, read.pacing);
      if (&one != &commands.back()) co_await read.pacing.rest();
    }
    co_return after_page::go_on;
  }

  /// Returns whether only the uploads are left.
  task<bool> walk_files() {
    const auto settings = files::settings_of(bucket_);
    if (!files::is_served(bucket_) || settings.restoring() ||
        settings.conversion() != files::FileSettings::DONE)
      co_return false;
    if (const auto prefix = files_.common_prefix()) {
      co_await run_walk({.prefix = *prefix, .with_uploads = false},
                        [this](walks::page& read) { return expire_files(read); });
      has_doubts_ = has_doubts_ || files_.is_postponed();
      if (!walks::is_done(position_)) co_return false;
    }
    position_.mutable_pieces(0)->set_stage(walks::Piece::UPLOADS);
    co_return true;
  }

  task<after_page> expire_files(walks::page& read) {
    const auto ruling = co_await read_ruling();
    if (!ruling) co_return after_page::stop;
    file_expiry::file_list listed(read.listed.objects().begin(), read.listed.objects().end());
    files_.keep_due(listed, ruling->rules);
    co_await drop_unconfirmed(listed, ruling->bucket);
    while (!listed.empty()) {
      count_ended(co_await files_.remove_some(listed, ruling->rules));
      if (!listed.empty()) co_await read.pacing.rest();
    }
    co_return files_.met_clock_jump() ? after_page::stop : after_page::go_on;
  }

  task<void> drop_unconfirmed(file_expiry::file_list& listed, const v1::BucketRecord& ruling) {
    if (listed.empty()) co_return;
    auto is_confirmed = co_await confirm_bucket(work_, ruling);
    if (is_confirmed)
      is_confirmed = co_await files_.keep_confirmed(listed);
    else
      listed.clear();
    if (is_confirmed) co_return;
    has_doubts_ = true;
    count_unconfirmed(options_, "lifecycle");
  }

  struct bucket_rules {
    v1::BucketRecord bucket;
    v1::LifecycleRules rules;
  };

  task<std::optional<bucket_rules>> read_ruling() {
    const auto now = co_await jobs::find_bucket(work_, bucket_.name());
    if (!now || now->id() != bucket_.id() || now->state() == v1::BucketRecord::DISPUTED)
      co_return std::nullopt;
    const auto rules = setting_of<v1::LifecycleRules>(*now, v1::BucketSetting::LIFECYCLE);
    co_return rules ? std::optional(bucket_rules{*now, *rules}) : std::nullopt;
  }

  /// A majority must hold the rules, and the rows that they end.
  task<void> drop_unconfirmed(std::vector<v1::Command>& commands, const walks::page& read,
                              const v1::BucketRecord& ruling) {
    const auto keys = keys_ended_by(commands);
    if (keys.empty()) co_return;
    auto doubted = keys;
    const auto are_rules_confirmed = co_await confirm_bucket(work_, ruling);
    if (are_rules_confirmed)
      doubted = co_await doubted_keys(work_, read.question, read.listed, keys);
    if (doubted.empty()) co_return;
    has_doubts_ = true;
    count_unconfirmed(options_, "lifecycle");
    spare_keys(commands, doubted);
  }

  task<void> execute(const v1::Command& planned, walks::pace& pacing) {
    auto command = planned;
    command.mutable_cause()->set_operation(v1::Cause::LIFECYCLE);
    auto to = cluster_io::to_bucket(bucket_.id());
    expiry_record removed(options_.audit_sink, bucket_, planned.remove_versions());
    auto executing = work_.execute(std::move(to), std::move(command));
    const auto reply = co_await executing;
    removed.on_reply(reply.removals(), [](const v1::Removal& one, audit::object_result& object) {
      if (one.marker()) object.delete_marker = audit::marker_change(!object.version.empty());
      return one.status() == v1::CommandReply::OK;
    });
    if (reply.status() == v1::CommandReply::BACKLOG_FULL)
      throw jobs::failure{"the backlog of its events is full"};
    if (planned.has_change_object()) co_return;
    if (planned.has_abort_upload() && reply.status() == v1::CommandReply::OK) count_ended();
    for (const auto& one : reply.removals())
      if (one.status() == v1::CommandReply::OK) count_ended();
    if (reply.status() == v1::CommandReply::TOO_MUCH_AT_ONCE)
      co_await remove_singly(planned.remove_versions(), pacing);
  }

  /// Objects of very many parts are too much for one command together.
  task<void> remove_singly(const v1::RemoveVersions& many, walks::pace& pacing) {
    for (const auto& one : many.all()) {
      v1::Command single;
      single.mutable_remove_versions()->set_bucket_id(many.bucket_id());
      *single.mutable_remove_versions()->add_all() = one;
      co_await pacing.rest();
      co_await execute(single, pacing);
    }
  }

  void count_ended(std::uint64_t count = 1) {
    if (count == 0) return;
    DUNLIN_REACHED("collector.version_expired");
    ended_ += count;
    run_.add(count);
  }

  jobs::context& work_;
  const collector_options& options_;
  const v1::BucketRecord& bucket_;
  const jobs::progress& run_;
  walks::Position& position_;
  file_expiry files_;
  std::vector<expiry_plan> plans_;  ///< one for each piece
  bool has_doubts_ = false;         ///< the walk is repeated in the next round
  std::uint64_t ended_ = 0;         ///< versions, files and uploads
};

class expirer {
public:
  expirer(jobs::context& work, const collector_options& options) : work_(work), options_(options) {}

  task<void> operator()(jobs::progress& run) {
    const auto hour = options_.clock->now_ms() /
                      std::min(options_.sweep_interval, options_.lifecycle_day / 4).count();
    if (std::exchange(hour_, hour) != hour) {
      walked_.clear();
      interrupted_.clear();
    }
    const auto map = co_await known_map(work_, options_);
    v1::ListBuckets filter;
    filter.set_having(v1::BucketSetting::LIFECYCLE);
    auto visiting = jobs::for_each_bucket(jobs::bucket_pages(work_, filter), run,
                                          [&](const auto& one) { return visit(*map, one, run); });
    co_await visiting;
  }

private:
  bool is_due(const v1::ClusterMap& map, const v1::BucketRecord& bucket) const {
    const auto before = walked_.find(bucket.id());
    return find_setting(bucket, v1::BucketSetting::LIFECYCLE) != nullptr &&
           is_walked_by(map, options_.self, bucket.id(), hour_) &&
           (before == walked_.end() || before->second != bucket.tick());
  }

  task<void> visit(const v1::ClusterMap& map, const v1::BucketRecord& bucket, jobs::progress& run) {
    if (!is_due(map, bucket)) co_return;
    auto resumed = interrupted_.extract({bucket.id(), bucket.tick()});
    auto position = resumed ? std::move(resumed.mapped()) : walks::start_of(map, bucket);
    bucket_expiry expiry(work_, options_, bucket, run, position);
    // What has ended before a failure is logged too.
    auto walking = run.attempt("bucket " + bucket.name(), expiry.walk());
    const auto has_succeeded = co_await walking;
    if (has_succeeded && expiry.is_complete()) walked_[bucket.id()] = bucket.tick();
    if (!has_succeeded && !expiry.has_doubts())
      interrupted_[{bucket.id(), bucket.tick()}] = position;
    if (expiry.ended() == 0) co_return;
    log::info("collector.expired", {{"bucket", bucket.name()}, {"ended", expiry.ended()}});
    if (options_.counts)
      options_.counts
          ->counter("dunlin_collector_expired_total",
                    "Versions and uploads that lifecycle rules ended")
          .add(static_cast<double>(expiry.ended()));
  }

  jobs::context& work_;
  const collector_options& options_;
  std::int64_t hour_ = 0;
  std::map<std::string, std::uint64_t> walked_;  ///< in this hour: buckets' ids, and their ticks
  std::map<std::pair<std::string, std::uint64_t>, walks::Position> interrupted_;  ///< likewise
};

}  // namespace

jobs::job expiry_job(jobs::context& work, const collector_options& options) {
  return {.name = "expire",
          .pace = {.interval = std::min(options.interval, options.lifecycle_day / 8),
                   .retry = {std::chrono::seconds(5), std::chrono::seconds(30)},
                   .jitter = true},
          .step = expirer(work, options)};
}

}  // namespace dunlin::collector
