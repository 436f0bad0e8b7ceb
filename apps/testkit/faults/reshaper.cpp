#include "apps/testkit/faults/reshaper.hpp"

#include "apps/assembly/nodes_status.hpp"
#include "messages/cluster_map.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <utility>

namespace dunlin::testkit {

using namespace std::chrono_literals;

namespace {

constexpr int newcomers_max = 3;
constexpr std::size_t open_orders_max = 3;
constexpr std::uint64_t between_orders_ms_max = 4000;
/// Shorter than a steward's round, so that no map goes by unseen.
constexpr auto watch_interval = 100ms;

bool is_on_its_way_out(const v1::Member& one) {
  return one.state() == v1::Member::LEAVING || one.state() == v1::Member::REMOVED;
}

/// A crash runs what is due at that instant, which may be a start of the same node.
void restart(virtual_cluster& cluster, const node_id& name) {
  cluster.crash(name);
  if (!cluster.runs(name)) cluster.start(name);
}

}  // namespace

reshaper::reshaper(virtual_cluster& cluster, node_id unlucky)
    : cluster_{cluster}, unlucky_{std::move(unlucky)}, random_{cluster.seed() * 2654435761U + 31} {}

void reshaper::begin(std::vector<std::string> cuts) {
  cuts_ = std::move(cuts);
  begun_ = true;
  next();
  watch();
}

std::vector<std::string> reshaper::end() {
  if (!std::exchange(begun_, false)) return {};
  cluster_.time().run_until([this] { return open_orders_ == 0; }, 60s);
  replace_lost_disk();
  finish_upgrade();
  for (auto waited = 0s; waited < 60s; waited += 1s) {
    cluster_.start_all();
    if (waited % 10s == 0s) give_file_to_empty_disks();
    const auto through = any_of(cluster_.nodes());
    const auto report = cluster_.order(through, {});
    const auto gone = std::ranges::find_if(report.members(), [](const auto& one) {
      return one.state() == "leaving" || one.state() == "removed";
    });
    if (report.refusal().empty() && gone == report.members().end() &&
        cluster_.layout().epoch() >= report.epoch()) {
      build_newcomer();
      cluster_.start_all();
      return {};
    }
    if (gone != report.members().end()) {
      order back;
      back.set_action(order::RESUME);
      back.set_node(gone->name());
      cluster_.order(through, back);
    }
    cluster_.time().run_for(1s);
  }
  return {"removed nodes are not taken back within a minute"};
}

// ---- orders ----

void reshaper::next() {
  later(std::chrono::milliseconds(random_() % between_orders_ms_max), [this] { next(); });
  if (open_orders_ >= open_orders_max) return;
  const auto founded = cluster_.topology().options.partitions;
  switch (random_() % 20) {
    case 0:
    case 1: return add(false);
    case 2: return add(true);
    case 3:
    case 4: return give("drain_node", about_a_node(order::DRAIN));
    case 5:
    case 6: return give("remove_node", about_a_node(order::REMOVE));
    case 7: return resume_one();
    case 8: return rearrange();
    case 9: return give("abort_moves", about_a_node(order::ABORT));
    case 10:
    case 11: return give("split_partition", about_a_partition(order::SPLIT, 0));
    case 12:
    case 13:
    case 14:
    case 15: return give("split_bucket", about_a_key());
    case 16: return drain_a_disk();
    case 17: return lose_a_disk();
    default: return give("merge_partition", about_a_partition(order::MERGE, founded));
  }
}

void reshaper::give(const std::string& kind, const order& what) {
  ++open_orders_;
  cluster_.give_order(any_of(cluster_.nodes()), what,
                      [this, alive = alive_, kind](const v1::LayoutReport& report) {
                        if (!*alive) return;
                        --open_orders_;
                        if (!report.refusal().empty())
                          return tell(fmt::format("{} is refused: {}", kind, report.refusal()));
                        if (report.changes().empty()) return;
                        ++counts_[kind];
                        tell(fmt::format("{}", fmt::join(report.changes(), "; ")));
                      });
}

// An order without an answer may yet be carried out: the same newcomer is named until it is there.
void reshaper::add(bool as_successor) {
  if (awaited_.empty()) {
    if (newcomers_ == newcomers_max) return;
    constexpr std::array roles{R"("database", "storage")", R"("database", "storage", "queue")",
                               R"("database", "storage")", R"("database")", R"("storage")"};
    const auto has_queues = !cluster_.topology().nodes_with(topology::role::queue).empty();
    const auto drawn = random_() % roles.size();
    awaited_ = fmt::format("m{}", ++newcomers_);
    awaited_text_ = fmt::format(
        "\n[[node]]\nname = \"m{0}\"\nroles = [{1}]\nrack = \"r{2}\"\nlabels = [\"any\"]\ncontrol "
        "= "
        "\"127.0.0.1:6{0}01\"\n"
        "bulk = \"127.0.0.1:6{0}02\"\nadmin = \"127.0.0.1:6{0}03\"\n",
        newcomers_, roles.at(drawn == 1 && !has_queues ? 0 : drawn), random_() % 4);
    if (cluster_.shape().renewed && awaited_text_.find("storage") != std::string::npos)
      awaited_text_ += fmt::format("pages = \"127.0.0.1:6{}06\"\n", newcomers_);
  }
  const auto nodes = cluster_.nodes_with(awaited_text_);
  if (!as_successor) return give("add_node", applying(nodes));
  auto what = about_a_node(order::REPLACE);
  *what.add_members() = assembly::to_member(nodes.back());
  give("replace_node", what);
}

void reshaper::rearrange() {
  auto nodes = cluster_.nodes_with(awaited_text_);
  auto& one = nodes[random_() % nodes.size()];
  if (random_() % 2 == 0)
    one.rack = fmt::format("r{}", random_() % 4);
  else
    one.weight *= 3;
  give("rearrange_nodes", applying(nodes));
}

void reshaper::resume_one() {
  const auto map = cluster_.layout();
  std::vector<node_id> resting;
  for (const auto& one : map.members())
    if (one.state() != v1::Member::SERVING) resting.push_back(one.name());
  if (resting.empty()) return;
  auto what = about_a_node(order::RESUME);
  what.set_node(any_of(resting));
  give("resume_node", what);
}

reshaper::order reshaper::about_a_node(order::Action action) {
  order made;
  made.set_action(action);
  made.set_node(any_of(cluster_.nodes()));
  made.set_force(random_() % 4 == 0);
  return made;
}

reshaper::order reshaper::about_a_partition(order::Action action, std::uint32_t above) {
  auto all = cluster_.bucket_partitions();
  std::erase_if(all, [&](partition_id id) { return id <= above; });
  order made;
  made.set_action(all.empty() ? order::SHOW : action);
  if (!all.empty()) made.set_partition(any_of(all));
  return made;
}

reshaper::order reshaper::about_a_key() {
  order made;
  if (cuts_.empty()) return made;
  made.set_action(order::SPLIT);
  const auto cut = any_of(cuts_);
  made.set_bucket(cut.substr(0, cut.find('/')));
  made.set_key(cut.substr(cut.find('/') + 1));
  return made;
}

reshaper::order reshaper::applying(const std::vector<topology::node>& nodes) const {
  order made;
  made.set_action(order::APPLY);
  for (const auto& one : nodes)
    *made.add_members() = assembly::to_member(one);
  return made;
}

// ---- disks ----

// The large one stays: the others have no room for what it holds.
void reshaper::drain_a_disk() {
  const auto name = any_of(cluster_.nodes());
  const auto disks = cluster_.topology().find(name)->disks;
  if (disks.empty() || !cluster_.runs(name) || cluster_.is_paused(name)) return;
  const auto& path = disks[random_() % (disks.size() - 1)].path;
  const auto drains = random_() % 4 != 0;
  tell(fmt::format("{} starts again, with drain = {} for {}", name, drains, path));
  ++counts_["drain_disk"];
  cluster_.mounts(name).set_drain(path, drains);
  restart(cluster_, name);
  if (random_() % 2 == 0)
    later(std::chrono::milliseconds(random_() % 1500), [this, name] { cut_power(name); });
}

// While pages are on their way from one disk to another.
void reshaper::cut_power(const node_id& name) {
  if (!cluster_.runs(name) || cluster_.is_paused(name)) return;
  tell(fmt::format("the power of {} fails for a moment", name));
  restart(cluster_, name);
}

void reshaper::lose_a_disk() {
  const auto& of = cluster_.topology().options;
  const auto disks = cluster_.topology().find(unlucky_)->disks;
  if (disks.empty() || of.object_replicas < 3 || !pulled_.empty()) return;
  pulled_ = disks[1 + random_() % (disks.size() - 1)].path;
  tell(fmt::format("disk {} of {} dies", pulled_, unlucky_));
  ++counts_["lose_disk"];
  cluster_.mounts(unlucky_).pull(pulled_);
  later(std::chrono::milliseconds(random_() % 15'000), [this] { replace_lost_disk(); });
}

void reshaper::replace_lost_disk() {
  if (pulled_.empty()) return;
  tell(fmt::format("disk {} of {} is replaced", pulled_, unlucky_));
  cluster_.mounts(unlucky_).replace(std::exchange(pulled_, {}));
}

// ---- machines ----

void reshaper::watch() {
  later(watch_interval, [this] { watch(); });
  if (random_() % 8 == 0) build_newcomer();
  const auto map = cluster_.layout();
  for (const auto& one : map.members()) {
    if (one.lost()) ever_lost_.insert(one.name());
    if (!is_on_its_way_out(one)) emptied_.erase(one.name());
    if (one.state() == v1::Member::REMOVED && open_orders_ == 0) take_disk(one.name());
  }
}

// Chaos, or end(), starts it. Some nodes are never given the new file.
void reshaper::build_newcomer() {
  if (awaited_.empty() || maps::find_member(cluster_.layout(), awaited_) == nullptr) return;
  tell(fmt::format("{} gets a machine", std::exchange(awaited_, {})));
  cluster_.add_nodes(std::exchange(awaited_text_, {}));
  if (on_newcomer_) on_newcomer_();
  for (const auto& name : cluster_.nodes())
    if (random_() % 4 != 0) cluster_.renew_file(name);
}

// What a lost node had was copied from others, among which the unlucky one may have failed.
void reshaper::take_disk(const node_id& name) {
  if (name == awaited_ || (ever_lost_.contains(name) && name != unlucky_) ||
      !emptied_.insert(name).second)
    return;
  tell(fmt::format("{} has been removed, and its disk is thrown away", name));
  ++counts_["discard_node"];
  cluster_.replace_disk(name);
}

// No partition goes to a node of an older release.
void reshaper::finish_upgrade() {
  std::uint32_t newest = 0;
  for (const auto& name : cluster_.nodes())
    newest = std::max(newest, cluster_.release(name));
  for (const auto& name : cluster_.nodes()) {
    if (cluster_.release(name) == newest) continue;
    cluster_.set_release(name, newest);
    restart(cluster_, name);
  }
}

// With an old file such a node may know none of those who could tell it what to hold.
void reshaper::give_file_to_empty_disks() {
  if (newcomers_ == 0) return;
  auto outdated = cluster_.nodes();
  std::erase_if(outdated, [this](const node_id& name) {
    return !cluster_.runs(name) || cluster_.nodes_known_to(name).size() == cluster_.nodes().size();
  });
  if (outdated.empty()) return;
  cluster_.time().run_for(5s);  // one that has just started does not complain yet
  for (const auto& name : outdated) {
    const auto is_empty = [](const auto& text) { return text.starts_with("this disk is empty"); };
    if (const auto said = cluster_.status(name); std::ranges::none_of(said.troubles(), is_empty))
      continue;
    cluster_.renew_file(name);
    restart(cluster_, name);
  }
}

void reshaper::later(std::chrono::milliseconds wait, std::function<void()> what) {
  cluster_.time().events().after(wait, [this, alive = alive_, what = std::move(what)] {
    if (*alive && begun_) what();
  });
}

void reshaper::tell(const std::string& what) {
  story_.push_back(fmt::format("{:.3f} s: operator: {}",
                               static_cast<double>(cluster_.time().now().count()) / 1e9, what));
  cluster_.tell("ORDER " + what);
}

}  // namespace dunlin::testkit
