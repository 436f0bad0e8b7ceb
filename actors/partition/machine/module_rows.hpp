/// MODULE ROWS: a module's access to its rows under one key. They always lie in one partition, and
/// a suffix tells them apart. This class looks after size limits, quotas, fences and garbage.
#pragma once

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/context.hpp"

#include <map>

namespace dunlin::machine {

/// New values by table and suffix. A row without a value is erased.
using row_changes = std::map<std::pair<table, std::string>, std::optional<v1::ModuleRecord>>;
using keyed_changes = std::vector<std::pair<std::string, const row_changes*>>;

/// Returns the start of the rows under that key. The bucket id is empty in the root partition.
std::string module_prefix(std::string_view bucket_id, std::string_view key);

class module_reader {
public:
  module_reader(const context& at, std::string bucket_id, std::string key);

  std::optional<v1::ModuleRecord> get(table where, std::string_view suffix) const;
  /// Visits the rows from that suffix on, in order, until `visit` returns false.
  using visitor = std::function<bool(std::string_view suffix, const v1::ModuleRecord&)>;
  void scan(table where, std::string_view from, const visitor& visit) const {
    scan_prefix(where, {}, from, visit);
  }
  /// The same for the suffixes with a prefix, with which `from` begins too.
  void scan_prefix(table where, std::string_view prefix, std::string_view from,
                   const visitor& visit) const;
  /// Returns the leader's time, which is the same on every replica.
  std::int64_t now_ms() const { return reading_.state.leader_time_ms(); }
  std::uint64_t tick() const { return reading_.state.tick(); }
  /// Returns a reader for another key of the bucket, which this partition must own.
  module_reader beside(std::string key) const { return {reading_, bucket_id_, std::move(key)}; }
  bool owns(std::string_view key) const { return reading_.owns(bucket_id_, key) == status::OK; }
  /// Returns the least key from `from` on that has rows in the table, whoever owns it.
  std::optional<std::string> first_key(table where, std::string_view from) const;
  const std::string& key() const { return key_; }
  const std::string& bucket_id() const { return bucket_id_; }
  const context& partition() const { return reading_; }

protected:
  const context& reading_;
  std::string bucket_id_, key_, prefix_;
};

class module_writer : public module_reader {
public:
  module_writer(context& at, std::string bucket_id, std::string key)
      : module_reader(at, std::move(bucket_id), std::move(key)), at_(at) {}

  /// Returns INVALID, FENCED or OVER_QUOTA without changing anything. A run of pages that the row
  /// no longer names becomes garbage. A row keeps or drops each run as a whole.
  [[nodiscard]] status::Status put(table where, std::string_view suffix,
                                   const v1::ModuleRecord& record);
  void erase(table where, std::string_view suffix);
  /// Makes all changes, or fails like put() and makes none. The quota judges their sum.
  [[nodiscard]] status::Status commit(const row_changes& changes);
  /// The same for several keys of the bucket, all of which this partition owns.
  [[nodiscard]] status::Status commit(const keyed_changes& changes, bool obeys_quota);
  module_writer beside(std::string key) { return {at_, bucket_id_, std::move(key)}; }
  /// Orders all later changes after an event in another partition, by tick and by time.
  void follow(std::uint64_t tick, std::int64_t time_ms);
  /// For a module that also works on the rows of objects.
  context& partition() { return at_; }

  /// Turns pages that were written for a row into garbage, unless the row exists.
  void discard(table where, std::string_view suffix, const v1::Layout& pages);
  std::uint64_t next_tick() { return at_.next_tick(); }

private:
  struct checked_change;
  status::Status check(const checked_change& change) const;
  void write(const checked_change& change);

  context& at_;
};

/// Returns OK if this partition takes changes under that key.
status::Status may_serve(const context& at, std::string_view bucket_id, std::string_view key);

/// Returns the pages that the item's row names, or nothing if the item is no row of a module.
std::optional<v1::Layout> pages_of_row(const context& at, const v1::Item& item);

v1::CommandReply revive_row(context& at, const v1::ModuleRow& row);

}  // namespace dunlin::machine
