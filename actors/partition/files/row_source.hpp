/// ROW SOURCE: where one operation gets its rows. Those of this partition come from the store, and
/// obey its intents. Those of other partitions must have come with the call (docs/decisions/0045).
/// A query of a snapshot gets them as they were then.
#pragma once

#include "actors/partition/files/former_rows.hpp"

namespace dunlin::files {

using member_list = google::protobuf::RepeatedPtrField<Member>;

/// Is thrown when the operation needs rows or locks of another partition that it was not given.
struct elsewhere {
  std::uint32_t shard;
};
/// Is thrown when the operation must begin again. It may name an intent that stands in the way.
struct busy {
  std::uint32_t shard = 0;
  std::string transaction{};
};

struct address {
  table where;
  std::string suffix;
  /// The contents of files never travel. The lock on their inode covers them.
  bool is_content = false;
  std::uint32_t shard = shard_count;  ///< not known yet
};

/// Returns whether these are the locks of a snapshot that is being taken. They exclude all other
/// transactions and all changes, but no query.
bool freezes(const Member& locks);
/// Returns whether a reader or a writer of the rows with this prefix conflicts with the locks.
bool conflicts(const Member& locks, std::uint32_t table, std::string_view prefix, bool writes);

class row_source {
public:
  row_source(const piece& here, const Query& query);
  row_source(const piece& here, const Command& command);

  std::optional<v1::ModuleRecord> get(const address& at);
  /// The caller needs no rows from `until` on, unless that is empty, but it may get some.
  Read scan(const address& prefix, const std::string& from, std::size_t rows_max,
            const std::string& until = {});
  /// Requires the right to write the rows with this prefix. A plan only notes it.
  void claim(const address& prefix);
  /// Claims the whole shard for a new snapshot.
  void freeze(std::uint32_t shard) { claim({tables::epochs, "", false, shard}); }
  /// Throws `busy` while another transaction takes a snapshot of the shard.
  void require_unfrozen(std::uint32_t shard);

  /// Looks for intents in the whole partition at once, for a query that visits many shards.
  void look_for_intents();

  const piece& here() const { return here_; }
  bool is_plan() const { return purpose_ == purpose::plan; }
  /// Returns whether some rows may be from another moment than the others.
  bool is_mixed() const { return is_plan() || !here_.is_whole() || horizons_ != nullptr; }
  bool reads_snapshot() const { return snapshot_ != 0; }
  std::size_t noted_bytes() const { return noted_bytes_; }
  /// Moves what the operation has used into the reply.
  void report(Reply& reply);

  bool reads_unlocked = false;

private:
  enum class purpose : std::uint8_t { query, plan, command };
  using read_name =
      std::tuple<std::uint32_t, std::uint32_t, std::string, std::string, std::uint32_t>;

  void take_given(const member_list& members);
  void anchor_at(std::uint32_t shard);
  void require_free(const address& at, const std::function<bool(const Member&)>& is_obstacle);
  bool is_obeyed(const Intent& intent, std::uint32_t shard, bool has_own) const;
  Member& noted(std::uint32_t shard);
  Read& note(const read_name& name, const Read& read);
  snapshot_reader snapshot_in(std::uint32_t shard);
  Read scan_snapshot(const read_name& name, Read read, const std::string& until);

  const piece& here_;
  purpose purpose_;
  bool takes_notes_ = false, may_have_intents_ = true;
  std::string_view own_id_;
  const google::protobuf::RepeatedPtrField<Piece>* horizons_ = nullptr;
  std::map<std::uint32_t, const Member*> given_;
  std::map<read_name, const Read*> given_reads_;
  std::map<std::uint32_t, std::vector<Intent>> intents_;
  std::map<std::uint32_t, Member> noted_;
  std::map<read_name, Read*> noted_reads_;
  std::size_t noted_bytes_ = 0;
  std::optional<std::uint32_t> anchor_;
  std::uint64_t snapshot_ = 0;
  std::set<std::uint32_t> has_snapshot_;  ///< the shards that are known to have it
  std::size_t snapshot_rows_left_ = 0;
};

}  // namespace dunlin::files
