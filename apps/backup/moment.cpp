#include "apps/backup/moment.hpp"

#include "actors/partition/machine/key_codec.hpp"
#include "messages/cluster_map.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace dunlin::backup {

namespace {

using moment_step = v1::MomentCommand;

/// Longer than the moment of a backup that was killed lasts.
constexpr std::int64_t beginning_ms_max = 150'000;
/// The split of a large partition takes minutes, and another may follow it.
constexpr std::int64_t split_ms_max = 3'600'000;
constexpr std::int64_t renewal_ms = 15'000;
constexpr int endings_max = 1000, confirmations_max = 6;

[[noreturn]] void throw_lapse() {
  throw std::runtime_error{
      "the cluster released the snapshot after two minutes without contact. Run the command again; "
      "data that were copied are not copied twice"};
}

std::string awaited(status::Status said) {
  switch (said) {
    case status::IN_USE: return "another backup is being taken";
    case status::PRECONDITION_FAILED: return "a partition is being split or merged";
    case status::TOO_MUCH_AT_ONCE: return "the cluster is cleaning up after another backup";
    default: return "not all partitions answer";
  }
}

std::vector<partition_id> serving_partitions(surroundings& in) {
  std::vector<partition_id> all{0};
  const auto map = read_map(in);
  for (const auto& one : map.partitions())
    if (!maps::is_empty(maps::range_of(one))) all.push_back(one.id());
  return all;
}

}  // namespace

v1::History read_history(surroundings& in) {
  v1::Command probe;
  probe.mutable_moment()->set_id(1);
  v1::PorterCall call;
  for (const auto id : serving_partitions(in))
    *call.add_commands() = routed(to_partition(id), probe);
  const auto answer = insist(in, call);
  auto all = answer.commands(0).history();
  for (const auto& reply : answer.commands()) {
    const auto& one = reply.history();
    all.set_keep_ms(std::min(all.keep_ms(), one.keep_ms()));
    all.set_since_ms(std::max(all.since_ms(), one.since_ms() > 0 ? one.since_ms() : in.now_ms()));
  }
  return all;
}

moment::moment(surroundings& in, std::int64_t back_to_ms) : in_{in}, back_to_ms_{back_to_ms} {
  const auto latest_ms = in.now_ms() + split_ms_max;
  auto give_up_ms = in.now_ms() + beginning_ms_max;
  for (std::string told;; in.pause(std::chrono::seconds(1))) {
    in.heed();
    const auto why = try_to_begin();
    if (why.empty()) return;
    if (why == awaited(status::PRECONDITION_FAILED))
      give_up_ms = std::min(latest_ms, in.now_ms() + beginning_ms_max);
    if (in.now_ms() > give_up_ms) throw std::runtime_error{"the backup cannot begin: " + why};
    if (std::exchange(told, why) != why) in.tell("waiting: " + why);
  }
}

moment::~moment() { end(); }

std::string moment::try_to_begin() {
  id_ = keys::read_number(in_.random_bytes(sizeof id_)) | 1U;
  held_.clear();
  for (const auto id : serving_partitions(in_))
    held_[id];
  // Else the writes of all would wait for one that cannot begin.
  auto said = step_all(moment_step::PROBE);
  if (said == status::NO_SUCH_VERSION) throw out_of_reach{};
  if (said != status::OK) return awaited(said);
  said = step_all(moment_step::BEGIN);
  renewed_ms_ = in_.now_ms();
  if (said == status::OK) said = step_all(moment_step::GO_ON);
  if (said == status::OK && covers_all()) return {};
  end();
  return awaited(said);
}

status::Status moment::step_all(v1::MomentCommand::Step step, std::int64_t keep_ms) {
  v1::Command command;
  command.mutable_moment()->set_id(id_);
  command.mutable_moment()->set_step(step);
  command.mutable_moment()->set_back_to_ms(back_to_ms_);
  command.mutable_moment()->set_keep_ms(keep_ms);
  v1::PorterCall call;
  for (const auto& [id, is] : held_)
    *call.add_commands() = routed(to_partition(id), command);
  const auto answer = try_call(in_, call);
  if (!answer) return status::UNKNOWN_CLIENT;
  for (auto place = 0; auto& [id, is] : held_) {
    const auto& reply = answer->commands(place++);
    if (reply.status() != status::OK) return reply.status();
    if (step != moment_step::GO_ON) continue;
    if (reply.moment().id() != id_) return status::NO_SUCH_KEY;
    is = reply.moment();
    if (id == 0) of_root_ = reply;
    auto& tables = module_tables_[id];
    for (const auto number : reply.saved_tables())
      tables.insert(static_cast<table>(number));
  }
  return status::OK;
}

bool moment::covers_all() const {
  std::vector<v1::HashRange> ranges;
  for (const auto& [id, is] : held_)
    if (id != 0) ranges.push_back(is.range());
  return maps::cover_all(std::move(ranges));
}

// What is left, the partitions end and tidy by themselves.
void moment::end() noexcept try {
  for (auto i = 0; i < endings_max && step_all(moment_step::END) == status::TOO_MUCH_AT_ONCE;)
    ++i;
} catch (const std::exception& problem) {
  in_.tell(problem.what());
}

std::vector<partition_id> moment::partitions_of(const std::string& bucket_id) const {
  std::vector<partition_id> all;
  for (const auto& [id, is] : held_)
    if (id != 0 && maps::touches(is.range(), bucket_id)) all.push_back(id);
  std::ranges::sort(all, {}, [&](partition_id id) { return maps::begin_of(held_.at(id).range()); });
  return all;
}

void moment::keep_alive() {
  if (std::abs(in_.now_ms() - renewed_ms_) < renewal_ms) return;
  if (step_all(moment_step::RENEW) == status::NO_SUCH_KEY) throw_lapse();
  renewed_ms_ = in_.now_ms();
}

void moment::insist_on(v1::MomentCommand::Step step, std::int64_t keep_ms) {
  for (auto silences = 0; silences < confirmations_max;) {
    const auto said = step_all(step, keep_ms);
    if (said == status::OK) return;
    if (said == status::NO_SUCH_KEY) throw_lapse();
    in_.heed();
    silences = said == status::TOO_MUCH_AT_ONCE ? 0 : silences + 1;
    if (silences > 0) in_.pause(std::chrono::seconds(2));
  }
  throw std::runtime_error{"the backup cannot continue: not all partitions answer"};
}

void moment::rewind() {
  if (back_to_ms_ != 0) insist_on(moment_step::REWIND);
}

void moment::confirm() { insist_on(moment_step::RENEW); }

void moment::keep_history(std::chrono::milliseconds span) {
  insist_on(moment_step::KEEP, span.count());
}

void moment::each_row(partition_id id, table where, const std::string& prefix,
                      const std::function<void(v1::RangePage::Row&)>& visit) {
  v1::PartitionQuery question;
  auto& wish = *question.mutable_read_moment();
  wish.set_id(id_);
  wish.set_table(static_cast<std::uint32_t>(where));
  wish.set_prefix(prefix);
  for (auto more = true; more;) {
    keep_alive();
    wish.set_with_damage(false);
    auto reply = ask_or_lose(in_, to_partition(id), question);
    wish.set_with_damage(true);
    if (!reply) reply = ask(in_, to_partition(id), question);
    if (reply->status() != status::OK) throw_lapse();
    for (auto& row : *reply->mutable_range_page()->mutable_rows())
      visit(row);
    more = reply->range_page().more();
    wish.set_from(reply->range_page().to().from());
  }
}

}  // namespace dunlin::backup
