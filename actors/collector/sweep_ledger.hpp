/// SWEEP LEDGER: what a sweeper remembers from one sweep to the next, and what that lets it do. A
/// page goes when two sweeps have found that its partition names it nowhere (fence), and a third
/// one after the fence (free). A partition that does not know what it should gets nothing fenced or
/// freed: rather garbage that stays than one object lost. Pure; Protobuf as in the collector plan.
#pragma once

#include "actors/collector/collector_plan.hpp"
#include "messages/spot.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace dunlin::collector {

struct sweep_limits {
  /// Between the first look and the fence, at least: what was deleted is unnamed as well until the
  /// garbage collector has been there.
  std::chrono::milliseconds apart{};
  /// Strangers are items with a page that nothing names. So many of one partition are never too
  /// many: what a gateway has under way when it crashes, and a node that holds little has no shares
  /// to speak of.
  std::uint64_t strangers_min = 100;
  /// Of items that were old enough for the sweep before, one in so many. Uploads that broke off are
  /// found as soon as they are old enough, so that later only a partition that forgets makes any.
  std::uint64_t old_share = 100;
  /// Of all. Half of a day's uploads may break off; if all have, either nothing works, or
  /// the partition has lost the day.
  std::uint64_t young_share = 2;
  std::size_t notes_max = 1u << 16;  ///< runs of pages, some 10 MiB; the rest is for later sweeps
};

class sweep_ledger {
public:
  using time = std::chrono::milliseconds;  ///< since any fixed moment

  explicit sweep_ledger(sweep_limits limits = {}) : limits_(limits) {}

  /// A new sweep. It is the first look at what has another partition, or whose set has changed,
  /// since the last one.
  void begin(const v1::ClusterMap& map);

  /// Returns the item's partition by the map of this sweep.
  std::optional<partition_id> owner(const v1::Item& item) const { return places_.owner(item); }

  /// Whether the answer is that of the partition which the map names for the item, and of one that
  /// has not gone back behind what it answered before.
  bool believes(const v1::Item& about, partition_id who, std::uint64_t tick);
  /// How many partitions have gone back.
  std::uint64_t gone_back() const { return gone_back_; }

  /// What the partitions have answered so far, as text for the next life of the node: a partition a
  /// line, with its newest tick and whether it has gone back.
  std::string heard() const;
  /// Before the first sweep. False: that is no such text, and nothing was heard.
  bool recall(const std::string& text);

  struct deeds {
    held_item fence;
    held_item free;
  };
  /// An item was looked up; nothing names the pages that are left of it. `old`: pages that were old
  /// enough for the sweep before. `gone`: the partition knows that it has deleted the bucket; that
  /// is no stranger, and goes whatever else it does not know.
  deeds judge(time now, const held_item& left, const std::set<std::string>& old, bool gone);

  /// The partition will name these pages never again.
  void fenced(time now, const held_item& of, const v1::FreePages& pages);

  /// Nobody could say anything of the item: what was noted of it stays as it was.
  void leave(time now, const held_item& item);

  /// The sweep is through: what it found decides what the next one may do.
  void end();
  /// It was broken off: nothing of it counts.
  void abandon() { notes_.clear(); }
  /// Whether the last one has found more than can be remembered.
  bool overflowed() const { return before_.size() >= limits_.notes_max; }

  /// A partition that gets nothing deleted, and why.
  struct brake {
    std::uint64_t strangers = 0;
    std::uint64_t items = 0;   ///< looked up, with the strangers
    std::uint64_t sweeps = 0;  ///< that have found so, one after the other
    bool went_back = false;    ///< it has forgotten changes that it knew
  };
  const std::map<partition_id, brake>& brakes() const { return brakes_; }

private:
  using place = std::pair<std::uint32_t, std::string>;  ///< replica set, first page
  struct note {
    time since{};  ///< found without a name
    bool old = false;
    bool fenced = false;
    bool operator==(const note&) const = default;
  };
  struct noted_run {
    std::uint64_t pages = 0;
    note what;
  };
  struct last_word {
    std::uint64_t tick = 0;  ///< the newest
    bool went_back = false;
  };
  struct tally {
    std::uint64_t items = 0, old_strangers = 0, young_strangers = 0;
    std::uint64_t unheard = 0;             ///< items of which nobody could say anything
    std::uint64_t look_ups = 0, left = 0;  ///< many of one large item
  };

  /// What a sweep goes by of its map.
  struct places {
    std::map<spot, v1::PartitionRecord> owners;     ///< by where they begin
    std::map<std::uint32_t, std::uint64_t> orders;  ///< of sets that have changed
    std::optional<partition_id> owner(const v1::Item& item) const;
    std::uint64_t order(std::uint32_t set) const;
  };

  bool may_act(partition_id id) const;
  std::optional<note> find(time now, const held_item& of, const std::string& page) const;
  void add(std::uint32_t set, const std::string& page, const note& what);
  void mark_fenced(time now, const held_item& of, const std::string& page);
  bool is_new(const held_item& held);
  void count_stranger(tally& of, const v1::Item& item, bool old);
  bool too_many(const tally& of) const;

  sweep_limits limits_;
  places places_, places_before_;  ///< of this sweep, and of before_'s
  std::map<partition_id, last_word> heard_;
  std::uint64_t gone_back_ = 0;
  std::map<place, noted_run> before_, notes_;  ///< of the last sweep and of this one
  std::map<partition_id, tally> tallies_;
  // Hashes of items: a large one comes in many batches.
  std::set<std::uint64_t> strangers_, uploads_;
  std::map<partition_id, brake> brakes_;
  std::set<partition_id> unsure_;  ///< the last sweep has not heard enough of them
};

}  // namespace dunlin::collector
