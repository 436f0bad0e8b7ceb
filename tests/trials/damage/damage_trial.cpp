#include "tests/trials/damage/damage_trial.hpp"

#include "apps/testkit/faults/metadata_rot.hpp"
#include "messages/files/shards.hpp"
#include "tests/trials/damage/damage_world.hpp"
#include "tests/trials/separate_trial.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

constexpr auto list_checker = "lost objects";

class damage_trial {
public:
  damage_trial(const trial_options& what, findings& found, trial_report& report)
      : is_regular_(what.seed / 8 % 2 == 0),
        world_(what.seed, is_regular_ ? "15s" : "28d"),
        found_(found),
        report_(report) {
    report_.knobs["regular scrubs"] = is_regular_ ? "1" : "0";
    if (!what.trace) return;
    world_.cluster.on_event([this](std::string line) { report_.trace.push_back(std::move(line)); });
  }

  void run() {
    fill();
    // The first round loses no page, so nothing at all may become unreadable.
    harm_metadata();
    judge(false);
    for (int round = 0; round < 2; ++round) {
      lose_pages();
      harm_metadata();
      judge(true);
      replace_some();
    }
    judge(true);
    accept();
    found_.add_all("raft", world_.cluster.violations());
    found_.add_all("own ends", world_.cluster.own_ends());
    report_.history = world_.cluster.history();
    report_.operations = world_.cluster.requests();
    report_.virtual_seconds = std::chrono::duration<double>(world_.cluster.time().now()).count();
  }

private:
  std::uint64_t draw(std::uint64_t count) { return world_.random() % count; }
  template <class List>
  auto one_of(const List& all) {
    return *std::next(all.begin(), static_cast<std::ptrdiff_t>(draw(all.size())));
  }
  std::size_t any_size() {
    return one_of(std::array<std::size_t, 4>{900, 20'000, 70'000, 200'000});
  }
  void tell(const std::string& kind, const std::string& text) {
    ++report_.faults[kind];
    report_.story.push_back(
        fmt::format("{} s: {}", world_.cluster.time().now() / 1s, text.empty() ? kind : text));
  }

  void fill() {
    for (const std::string bucket : damage_world::buckets) {
      for (const auto* key : {"a", "dir/b", "dir/deep/c", "x", "x", "z"})
        world_.put(bucket, key, any_size());
      world_.put_as_upload(bucket, "upload", 90'000);
    }
    world_.put("home", "patched", 150'000);
    world_.patch("patched", draw(200'000), 40'000);
    if (draw(2) == 0) world_.split(one_of(std::array{"copied", "coded", "kept"}), "m");
    if (draw(3) == 0) world_.split("home", files::shard_key(files::shard_count / 2));
  }

  /// Lets time pass, and notes everything that is on the list meanwhile.
  void watch(std::chrono::seconds span) {
    for (const auto end = world_.cluster.time().now() + span; world_.cluster.time().now() < end;) {
      world_.cluster.time().run_for(1s);
      ever_listed_.merge(world_.listed());
    }
  }

  void harm_metadata() {
    auto& cluster = world_.cluster;
    const auto partition = one_of(cluster.partitions());
    const auto node = one_of(cluster.partition_nodes(partition));
    if (const auto text = flip_metadata_bits(cluster, node, partition, world_.random);
        !text.empty())
      tell("flip_metadata", text);
    if (draw(2) == 0) {
      tell("all_clocks_jump", "");
      world_.set_all_clocks(400 * 24h);
      watch(5s + (1s * draw(15)));
      world_.set_all_clocks(0ms);
    }
    if (draw(2) == 0) {
      // A node that is off has not lost anything.
      const auto silent = one_of(damage_world::stores);
      tell("silent_node", silent + " is off during a scrub");
      cluster.crash(silent);
      world_.order(damage::DamageOrder::SCRUB);
    }
    if (draw(2) == 0) {
      const auto victim = draw(2) == 0 ? node : one_of(damage_world::servers);
      tell("crash", victim + " crashes");
      cluster.crash(victim);
      cluster.start(victim);
    }
    watch(6s);
  }

  void lose_pages() {
    auto victims = damage_world::stores;
    std::ranges::shuffle(victims, world_.random);
    victims.resize(2 + draw(2));
    for (const auto& name : victims) {
      switch (draw(4)) {
        case 0: tell("lost_node", name + " loses all disks"), world_.lose_node(name); break;
        case 1: rot(name); break;
        default: tell("lost_disk", name + " loses a disk"), world_.lose_second_disk(name);
      }
      world_.cluster.time().run_for(100ms * draw(10));
    }
    if (draw(3) != 0) return;
    auto& objects = world_.cluster.store().objects;
    tell("lost_in_store", "the store loses pages");
    std::erase_if(objects, [&](const auto& one) {
      return one.first.find("/pages/") != std::string::npos && draw(4) == 0;
    });
    has_silent_damage_ = true;
  }

  void rot(const node_id& name) {
    tell("flip_pages", "bits flip in the pages of " + name);
    auto& disk = world_.cluster.disk(name);
    auto files = disk.durable_files("extents");
    files.merge(disk.durable_files("mounts"));
    for (const auto& [path, size] : files)
      for (std::uint64_t flips = 0; path.ends_with(".extent") && flips < size / 100'000; ++flips) {
        const auto offset = draw(size);
        disk.flip_bit(path, offset, static_cast<int>(draw(8)));
      }
    has_silent_damage_ = true;
  }

  /// The list is read before the objects, because a failed read would put its object there.
  void judge(bool may_have_lost) {
    world_.settle();
    found_.add_all("metadata", await_sound_metadata(world_.cluster, 180s));
    if (std::exchange(has_silent_damage_, false) && !is_regular_) world_.scrub("", true);
    watch(is_regular_ ? 40s : 15s);
    const auto listed = world_.listed();
    std::vector<std::string> wrong;
    const auto unreadable = world_.unreadable(&wrong);
    found_.add_all("answers", wrong);
    for (const auto& name : unreadable) {
      if (!may_have_lost) found_.add("durability", name + " is lost, although no page is");
      if (!listed.contains(name)) found_.add(list_checker, name + " is unreadable and not listed");
    }
    ever_listed_.insert(listed.begin(), listed.end());
    for (const auto& name : std::exchange(ever_listed_, {}))
      if (!unreadable.contains(name) && (listed.contains(name) || !replaced_.contains(name)))
        found_.add(list_checker, name + " has been listed, although it is readable or deleted");
    if (const auto facts = world_.facts(); facts.lost_objects() != listed.size())
      found_.add(list_checker, fmt::format("the status counts {} lost objects instead of {}",
                                           facts.lost_objects(), listed.size()));
    if (!unreadable.empty()) ++report_.faults["objects_lost"];
    lost_ = unreadable;
    replaced_.clear();
  }

  void replace_some() {
    for (const auto& name : lost_) {
      if (draw(2) == 0) continue;
      replaced_.insert(name);
      if (const auto slash = name.find('/'); name.starts_with("kept/") || draw(2) == 0)
        world_.remove(name);
      else
        world_.put(name.substr(0, slash), name.substr(slash + 1), any_size());
    }
  }

  void accept() {
    world_.order(damage::DamageOrder::ACCEPT);
    world_.scrub();
    world_.await("a calm status", [&] { return !world_.facts().has_unlisted_losses(); });
    if (world_.listed() != lost_) found_.add(list_checker, "accepting has changed the list");
    if (world_.facts().lost_objects() != 0) found_.add(list_checker, "accepted losses still count");
  }

  bool is_regular_, has_silent_damage_ = false;
  damage_world world_;
  findings& found_;
  trial_report& report_;
  item_names ever_listed_, lost_, replaced_;
};

}  // namespace

trial_report run_damage_trial(const trial_options& what) {
  return run_separate_trial(
      what.seed, "damage", "progress",
      [&](findings& found, trial_report& report) { damage_trial(what, found, report).run(); });
}

}  // namespace dunlin::testkit
