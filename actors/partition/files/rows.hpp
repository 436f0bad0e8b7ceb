/// FILE ROWS: the tables of a file bucket, and transactions on them (docs/development/formats.md).
#pragma once

#include "actors/partition/files/row_source.hpp"
#include "messages/events/rules.hpp"

#include <boost/core/noncopyable.hpp>

namespace dunlin::files {

/// The address of a row that holds a `Value`. Without its last parts it is a prefix for scans. The
/// row lies in the shard of its first number, unless beside() has chosen one.
template <class Value>
struct row : address {
  row(table where, std::string kind, bool is_content = false)
      : address{where, std::move(kind), is_content} {}

  row beside(std::uint64_t number) const {
    auto placed = *this;
    placed.shard = shard_of(number);
    return placed;
  }
  friend row operator/(row at, std::string_view name) {
    at.suffix += name;
    return at;
  }
  friend row operator/(row at, std::uint64_t number) {
    if (at.shard == shard_count) at.shard = shard_of(number);
    return std::move(at) / keys::number(number);
  }
};

namespace rows {
inline const row<Inode> inode{tables::inodes, ""};        // inode
inline const row<Entry> by_cookie{tables::entries, "c"};  // leaf, cookie
inline const row<Entry> by_name{tables::entries, "n"};    // directory or leaf, name as S3 sorts it
inline const row<Xattrs> xattrs{tables::maps, "a"};       // inode
inline const row<Cell> cell{tables::maps, "c", true};     // inode, index
inline const row<Leaf> leaf{tables::maps, "e"};           // leaf
inline const row<AbortFloor> abort_floor{tables::maps, "f"};
inline const row<LeafArray> array{tables::maps, "g"};           // directory, first hash + level
inline const row<v1::SmallBody> target{tables::maps, "l"};      // inode
inline const row<v1::ObjectRecord> object{tables::maps, "o"};   // inode
inline const row<WriteLog> write_log{tables::maps, "w", true};  // inode
inline const row<Segment> segment{tables::segments, "", true};  // id
inline const row<Holder> holder{tables::holds, "c"};            // client
inline const row<Nothing> denial{tables::holds, "d"};           // inode, client, state
inline const row<WriteLog> recoded{tables::holds, "e", true};   // its floor is the last such tick
inline const row<Nothing> lock{tables::holds, "l"};             // inode, client, state
/// Delegations lie behind the locks, so that one survey lists both.
inline const row<Nothing> delegation{tables::holds, "ld"};  // inode, client, state
inline const row<Nothing> recall{tables::holds, "k"};       // inode, client, state
inline const row<Nothing> open{tables::holds, "o"};         // inode, client, state
inline const row<Slot> slot{tables::holds, "r"};            // client, slot
inline const row<State> state{tables::holds, "s"};          // client, state
inline const row<Usage> usage{tables::holds, "u"};
/// A commit turns this row into an event, so it is never stored.
inline const row<events::Event> event{tables::holds, "v"};  // hash of the key, target
inline const row<Intent> intent{tables::intents, ""};       // transaction
inline const row<Loan> debt{tables::tasks, "b", true};      // inode, segment
inline const row<Decision> decision{tables::tasks, "d"};    // transaction
inline const row<Decision> takeover{tables::tasks, "k"};    // transaction
inline const row<Chore> split{tables::tasks, "s"};          // leaf; or directory, "q"

/// The index of locks never travels, like the contents. Its rows begin with an inode.
inline const row<Nothing> locked_block{tables::lock_index, "b",
                                       true};  // kind, offset, client, state
inline const row<LockCount> lock_count{tables::lock_index, "c", true};
inline const row<Nothing> lock_of_open{tables::lock_index, "o", true};    // open, state
inline const row<Nothing> unindexed_lock{tables::lock_index, "u", true};  // client, state
inline const row<Nothing> lock_of_owner{tables::lock_index, "w", true};   // client, hash, state

/// An inode follows. The shard 0 keeps these rows under the bucket's own key.
inline row<Nothing> chores(std::uint32_t shard) {
  return row<Nothing>(shard == 0 ? tables::maps : tables::tasks, "x").beside(first_number(shard));
}
inline bool is_event(table where, std::string_view suffix) {
  return where == event.where && suffix.starts_with(event.suffix);
}
inline row<Nothing> chore_of(std::uint64_t inode) { return chores(shard_of(inode)) / inode; }
inline row<State> state_of(std::uint64_t client, std::uint64_t number) {
  return state.beside(number) / client / number;
}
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
  explicit view(row_source& source) : source_(source) {}

  /// Also returns the row's pages and their lender if `whole` is given.
  template <class Value>
  std::optional<Value> get(const row<Value>& at, v1::ModuleRecord* whole = nullptr) const {
    auto record = find(at);
    if (!record) return std::nullopt;
    auto value = machine::context::parse<Value>(record->payload());
    if (whole) *whole = std::move(*record);
    return value;
  }

  /// With `until`, a snapshot need not look further, but later rows may still be returned.
  template <class Value>
  std::vector<scanned<Value>> scan(const row<Value>& prefix, std::size_t rows_max,
                                   const std::string& from = {},
                                   const std::string& until = {}) const {
    std::vector<scanned<Value>> all;
    for (const auto& [rest, payload] : payloads(prefix, from, rows_max, until))
      all.push_back({rest, machine::context::parse<Value>(payload)});
    return all;
  }

  bool has_any(const address& prefix) const { return !payloads(prefix, {}, 1).empty(); }

  /// Refuses with ERR_STALE if there is none. The root directory exists without a row.
  Inode inode(std::uint64_t number) const;
  /// Returns an inode that another row names.
  Inode named_inode(std::uint64_t number) const;
  /// Rows that were read at different moments may disagree. The operation then begins again.
  void require_consistent(bool condition) const;

  row_source& source() const { return source_; }
  const machine::module_reader& stored() const {
    return source_.here().rows(source_.here().addressed());
  }
  bool has_rules_of_22() const { return machine::has_rules_of_22(stored().partition().state); }
  bool has_rules_of_23() const { return machine::has_rules_of_23(stored().partition().state); }
  std::uint64_t last_tick() const { return stored().tick(); }
  std::int64_t now_ms() const { return stored().now_ms(); }
  Time now() const;
  /// Returns the present, or a little more if `last` lies in the same millisecond.
  Time now_after(const Time& last) const;

  /// A command of a watched bucket locks the directories of each path that it announces. A rename
  /// could otherwise give the file another path before the commit.
  bool is_watched = false;

protected:
  std::map<std::uint32_t, machine::row_changes> changes_;  ///< by shard

private:
  std::optional<v1::ModuleRecord> find(const address& at) const;
  std::map<std::string, std::string> payloads(const address& prefix, const std::string& from,
                                              std::size_t rows_max,
                                              const std::string& until = {}) const;

  row_source& source_;
};

/// While this lives, a command neither takes nor obeys locks for what it reads.
class unlocked_reads : boost::noncopyable {
public:
  explicit unlocked_reads(const view& in, bool is_on = true)
      : flag_(in.source().reads_unlocked), was_(std::exchange(flag_, is_on)) {}
  ~unlocked_reads() { flag_ = was_; }

private:
  bool &flag_, was_;
};

/// Lets independent reads go on after one has missed, so that each partition is visited once.
class gathering {
public:
  /// Returns false if the work has missed rows.
  bool attempt(const std::function<void()>& work);
  void finish() const {
    if (first_) throw elsewhere(*first_);
  }

private:
  std::optional<elsewhere> first_;
};

/// Reads see the transaction's own writes. The store sees them only on commit().
class transaction : public view {
public:
  /// A plan has no writer.
  transaction(row_source& source, const Command& command, machine::module_writer* writer)
      : view(source), command_(command), writer_(writer) {}

  template <class Value>
  void put(const row<Value>& at, const Value& value, v1::ModuleRecord pages = {}) {
    pages.set_payload(value.SerializeAsString());
    write(at, std::move(pages));
  }
  void erase(const address& at) { write(at, std::nullopt); }
  /// Takes no lock. Only the steps of a chain and the rows of snapshots may need this.
  void write_unchecked(const address& at, std::optional<v1::ModuleRecord> record);

  /// Gives the inode a new change attribute and change time, and stores it.
  void touch(Inode& file);
  /// Notes a new or removed entry in a directory, for which a shared lock is enough.
  void count(Inode directory, int links);
  /// Returns a number that is greater than all earlier ones, also after a split or a restore.
  std::uint64_t next_tick() {
    return writer_ ? writer_->next_tick() : last_tick() + ++planned_ticks_;
  }
  /// Orders the command after an event in another partition.
  void follow(std::uint64_t tick, std::int64_t time_ms) {
    if (writer_) writer_->follow(tick, time_ms);
  }
  /// Returns an unused number in the shard. A plan gets the same ones as its command.
  std::uint64_t new_number(std::uint32_t shard);
  const Tuning& tuning() const { return command_.tuning(); }
  const Command& command() const { return command_; }
  std::size_t size() const;

  /// Moves the changes to a shard of another partition into its member.
  void hand_out(Member& to);
  /// Writes all changes and what snapshots keep of the former rows, or throws and writes none.
  void commit();
  void discard();

  bool obeys_quota = true;
  /// The touched inodes that count towards the quota of a directory.
  std::set<std::uint64_t> inodes_in_quotas;
  /// The ranges of the dropped locks, whose rows the commit erases from the index.
  std::size_t dropped_ranges = 0;
  /// The id of the snapshot that the command takes. The decision tells the other partitions.
  std::uint64_t new_snapshot = 0;
  /// The access node does this work next.
  std::vector<Chore> chores;
  /// The changed files that may have delegations, and the messages for NFS clients.
  std::set<std::uint64_t> delegated;
  std::vector<Callback> callbacks;
  /// New attributes, and the change attribute before them. The commit tells the caches.
  std::optional<std::pair<Inode, std::uint64_t>> new_attributes;
  /// Notes a key that the commit announces, if the bucket is watched.
  void note_changed(std::string key);
  /// The same for all keys with this prefix.
  void note_all_below(const std::string& prefix);

private:
  void write(const address& at, std::optional<v1::ModuleRecord> record);
  void serve_snapshots(std::uint32_t shard, machine::row_changes& own);
  void announce(const Inode& file, std::uint64_t base);

  const Command& command_;
  machine::module_writer* writer_;
  std::uint64_t planned_ticks_ = 0, drawn_numbers_ = 0;
  std::set<std::string> changed_keys_;
  std::map<std::uint64_t, int> only_counted_;  ///< the change of links, by directory
};

}  // namespace dunlin::files
