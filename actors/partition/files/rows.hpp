/// FILE ROWS: the tables of a file bucket, and transactions on them (docs/formats.md).
#pragma once

#include "actors/partition/machine/module_rows.hpp"
#include "runtime/files/rules.hpp"

namespace dunlin::files {

namespace tables {
inline constexpr table inodes{inode_table}, entries{23}, maps{24}, segments{segment_table},
    holds{26}, clients{27};
}

/// The address of a row that holds a `Value`. Without its last parts it is a prefix for scans.
template <class Value>
struct row {
  table where;
  std::string suffix;

  row operator/(std::uint64_t number) const { return {where, suffix + keys::number(number)}; }
  row operator/(std::string_view name) const { return {where, suffix + std::string(name)}; }
};

namespace rows {
inline const row<Inode> inode{tables::inodes, ""};             // inode
inline const row<Entry> by_cookie{tables::entries, "c"};       // directory, cookie
inline const row<Entry> by_name{tables::entries, "n"};         // directory, name as S3 sorts it
inline const row<Cell> cell{tables::maps, "c"};                // inode, index
inline const row<v1::SmallBody> target{tables::maps, "l"};     // inode
inline const row<v1::ObjectRecord> object{tables::maps, "o"};  // inode
inline const row<WriteLog> write_log{tables::maps, "w"};       // inode
inline const row<Nothing> chore{tables::maps, "x"};            // inode
inline const row<Segment> segment{tables::segments, ""};       // id
inline const row<Holder> holder{tables::holds, "c"};           // client
inline const row<Nothing> denial{tables::holds, "d"};          // inode, client, state
inline const row<Nothing> lock{tables::holds, "l"};            // inode, client, state
inline const row<Nothing> open{tables::holds, "o"};            // inode, client, state
inline const row<Slot> slot{tables::holds, "r"};               // client, slot
inline const row<State> state{tables::holds, "s"};             // client, state
}  // namespace rows

/// Other requests wait while a command or query visits this many rows.
inline constexpr std::size_t batch_rows = 1024;

template <class Value>
struct scanned {
  std::string rest;  ///< what follows the prefix
  Value value;

  std::uint64_t number(std::size_t position = 0) const {
    return keys::read_number(std::string_view(rest).substr(8 * position, 8));
  }
};

class view {
public:
  explicit view(const machine::module_reader& stored) : stored_(stored) {}

  /// Also returns the row's pages if `pages` is given.
  template <class Value>
  std::optional<Value> get(const row<Value>& at, v1::Layout* pages = nullptr) const {
    auto record = find(at.where, at.suffix);
    if (!record) return std::nullopt;
    if (pages && record->has_pages()) *pages = std::move(*record->mutable_pages());
    return machine::context::parse<Value>(record->payload());
  }

  template <class Value>
  std::vector<scanned<Value>> scan(const row<Value>& prefix, std::size_t rows_max,
                                   const std::string& from = {}) const {
    std::vector<scanned<Value>> all;
    for (const auto& [suffix, payload] : payloads(prefix.where, prefix.suffix, from, rows_max))
      all.push_back({suffix.substr(prefix.suffix.size()), machine::context::parse<Value>(payload)});
    return all;
  }

  template <class Value>
  bool has_any(const row<Value>& prefix) const {
    return !payloads(prefix.where, prefix.suffix, {}, 1).empty();
  }

  /// Refuses with ERR_STALE if there is none. The root directory exists without a row.
  Inode inode(std::uint64_t number) const;
  std::uint64_t last_tick() const { return stored_.tick(); }
  Time now() const;

protected:
  machine::row_changes changes_;

private:
  std::optional<v1::ModuleRecord> find(table where, const std::string& suffix) const;
  std::map<std::string, std::string> payloads(table where, const std::string& prefix,
                                              const std::string& from, std::size_t rows_max) const;

  const machine::module_reader& stored_;
};

/// Reads see the transaction's own writes. The store sees them only on commit().
class transaction : public view {
public:
  explicit transaction(machine::module_writer& stored) : view(stored), writer_(stored) {}

  template <class Value>
  void put(const row<Value>& at, const Value& value, const v1::Layout& pages = {}) {
    auto& record = changes_[{at.where, at.suffix}].emplace();
    record.set_payload(value.SerializeAsString());
    if (!pages.runs().empty()) *record.mutable_pages() = pages;
  }

  template <class Value>
  void erase(const row<Value>& at) {
    changes_[{at.where, at.suffix}].reset();
  }

  /// Gives the inode a new change attribute and change time, and stores it.
  void touch(Inode& file);
  /// Returns a number that is greater than all earlier ones, also after a split or a restore.
  std::uint64_t next_tick() { return writer_.next_tick(); }
  std::size_t size() const { return changes_.size(); }
  /// Writes all changes, or throws a refusal and writes none.
  void commit();

private:
  machine::module_writer& writer_;
};

}  // namespace dunlin::files
