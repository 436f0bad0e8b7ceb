#include "actors/partition/files/epochs.hpp"

#include "messages/classes/policy.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

/// Other requests wait while a sweep visits so many rows, or so many bytes of them.
constexpr std::size_t swept_rows_max = batch_rows, swept_bytes_max = 1U << 20U;

v1::ModuleRecord record_with(const google::protobuf::MessageLite& value) {
  v1::ModuleRecord made;
  made.set_payload(value.SerializeAsString());
  return made;
}

std::uint64_t bytes_of_segment(const Segment& segment, const v1::ModuleRecord& record) {
  return segment.body().bytes().size() + classes::bytes_in(record.pages());
}

/// Keeps what the changes of one shard replace.
class row_keeper {
public:
  row_keeper(const machine::module_reader& shard, Epoch epoch)
      : shard_(shard), epoch_(std::move(epoch)) {}

  void keep_row(table where, const std::string& suffix, bool is_erased) {
    std::optional<v1::ModuleRecord> live;
    if (is_erased && !(live = shard_.get(where, suffix))) return;
    const auto kept = former_rows_from(shard_, where, suffix, epoch_.newest(), is_erased ? 2 : 1);
    // A row that comes and goes between two snapshots leaves nothing behind.
    if (is_erased && kept.size() == 1 && !kept[0].name.existed) added_[place_of(kept[0].name)];
    if (!kept.empty()) return;
    if (!is_erased) live = shard_.get(where, suffix);
    if (!live && planted<"snapshot_sees_later_rows">()) return;
    const former_name name{where, suffix, epoch_.newest(), live.has_value()};
    added_[place_of(name)] = std::move(live).value_or(v1::ModuleRecord());
  }

  /// The former row of a segment only says from when until when snapshots have it.
  void keep_segment(const std::string& id, std::optional<v1::ModuleRecord>& change) {
    auto live = shard_.get(tables::segments, id);
    Segment life;
    life.set_after_snapshot(epoch_.newest());
    // Protobuf merges appended fields, which spares a copy of the body.
    if (change && !live) change->mutable_payload()->append(life.SerializeAsString());
    if (!live) return;
    auto segment = machine::context::parse<Segment>(live->payload());
    if (change && segment.slices() == 0 &&
        machine::context::parse<Segment>(change->payload()).slices() > 0)
      revive_segment(id, bytes_of_segment(segment, *live));
    if (change) return;
    if (segment.slices() == 0 || segment.after_snapshot() >= epoch_.newest()) return;
    if (live->has_pages() && planted<"snapshot_pages_freed">()) return;
    DUNLIN_REACHED("files.segment_kept_for_snapshot");
    life.set_after_snapshot(segment.after_snapshot());
    added_[place_of({tables::segments, id, epoch_.newest(), true})] = record_with(life);
    epoch_.set_held_bytes(epoch_.held_bytes() + bytes_of_segment(segment, *live));
    segment.clear_slices();
    live->set_payload(segment.SerializeAsString());
    change = std::move(live);
    kept_segments_.insert(id);
  }

  void add_to(machine::row_changes& changes) {
    changes.merge(added_);
    if (list_) changes[{tables::epochs, std::string(epoch_list_suffix)}] = record_with(*list_);
    if (kept_segments_.empty() && !list_) return;
    changes[{tables::epochs, std::string(epoch_suffix)}] = record_with(epoch_);
    // Borrowed pages go back to their lender only when the segment is swept.
    std::erase_if(changes, [&](const auto& one) {
      const auto& suffix = one.first.second;
      return one.second && is_debt(static_cast<std::uint32_t>(one.first.first), suffix) &&
             kept_segments_.contains(suffix.substr(suffix.size() - paged_suffix_bytes));
    });
  }

private:
  static machine::row_changes::key_type place_of(const former_name& name) {
    return {tables::former_rows, name.stored()};
  }

  /// A clone from a snapshot has given a kept segment to the live tree again.
  void revive_segment(const std::string& id, std::uint64_t bytes) {
    DUNLIN_REACHED("files.segment_revived");
    if (!list_) list_ = epoch_list_in(shard_);
    *list_->mutable_held_bytes()->rbegin() += epoch_.held_bytes();
    epoch_.clear_held_bytes();
    for (const auto& one : former_rows_from(shard_, tables::segments, id, 0)) {
      added_[place_of(one.name)];
      auto& held = list_->mutable_held_bytes()->at(position_up_to(*list_, one.name.epoch));
      held -= std::min(held, bytes);
    }
  }

  const machine::module_reader& shard_;
  Epoch epoch_;
  std::optional<EpochList> list_;  ///< if it changes
  machine::row_changes added_;
  std::set<std::string> kept_segments_;
};

/// The snapshots of one shard, while a command changes them.
struct shard_epochs {
  shard_epochs(const piece& here, std::uint32_t shard, Epoch known)
      : shard(shard), epoch(std::move(known)), list(epoch_list_in(here.rows(shard))) {
    *list.mutable_held_bytes()->rbegin() += epoch.held_bytes();
    epoch.clear_held_bytes();
  }

  /// The rows of a deleted snapshot pass to the one before it, until the sweep has judged them.
  void forget_deleted(const SnapshotChange& wish) {
    if (epoch.known_tick() >= wish.tick()) return;
    epoch.set_known_tick(wish.tick());
    const auto before = std::exchange(list, {});
    for (int index = 0; const auto id : before.ids()) {
      if (id == 0 || std::ranges::count(wish.deleted(), id) == 0) {
        list.add_ids(id);
        list.add_held_bytes(0);
      }
      *list.mutable_held_bytes()->rbegin() += before.held_bytes(index++);
    }
    if (list.ids_size() == before.ids_size()) return;
    // To begin again at once would never reach the last rows if deletions are frequent.
    epoch.set_sweeps_again(!epoch.sweep_from().empty());
    epoch.mutable_sweep_from();
  }

  void store(transaction& tx) {
    epoch.set_newest(*list.ids().rbegin());
    tx.write_unchecked({tables::epochs, std::string(epoch_suffix), false, shard},
                       record_with(epoch));
    tx.write_unchecked({tables::epochs, std::string(epoch_list_suffix), false, shard},
                       record_with(list));
  }

  std::uint32_t shard;
  Epoch epoch;
  EpochList list;
};

/// Frees the former rows that no snapshot sees any more.
class row_sweeper {
public:
  explicit row_sweeper(transaction& tx) : tx_(tx) {}

  bool is_tired() const { return rows_ >= swept_rows_max || bytes_ >= swept_bytes_max; }

  void sweep(shard_epochs& in) {
    const auto& stored = tx_.source().here().rows(in.shard);
    const auto from = in.epoch.sweep_from();
    in.epoch.clear_sweep_from();
    std::vector<former_name> unused;
    former_name before{tables::former_rows, {}};
    stored.scan(tables::former_rows, from, [&](std::string_view suffix, const auto& record) {
      const auto name = former_name::of(suffix);
      const auto is_first = name.where != before.where || name.suffix != before.suffix;
      if (is_first && is_tired()) {
        in.epoch.set_sweep_from(std::string(suffix));
        return false;
      }
      ++rows_;
      bytes_ += record.payload().size();
      auto after = is_first ? 0 : before.epoch;
      if (name.where == tables::segments)
        after = machine::context::parse<Segment>(record.payload()).after_snapshot();
      if (in.list.ids(position_up_to(in.list, name.epoch)) <= after) unused.push_back(name);
      before = name;
      return true;
    });
    for (const auto& name : unused) {
      tx_.write_unchecked({tables::former_rows, name.stored(), false, in.shard}, std::nullopt);
      if (name.where == tables::segments) free_segment(in, name);
    }
    if (in.epoch.has_sweep_from() || !in.epoch.sweeps_again()) return;
    in.epoch.clear_sweeps_again();
    in.epoch.mutable_sweep_from();
  }

private:
  void free_segment(shard_epochs& in, const former_name& name) {
    const auto id = keys::read_number(name.suffix);
    const auto at = rows::segment.beside(first_number(in.shard)) / id;
    v1::ModuleRecord record;
    const auto segment = tx_.get(at, &record);
    if (!segment || segment->slices() > 0) return;  // a damaged backup was restored without it
    DUNLIN_REACHED("files.segment_of_snapshot_freed");
    tx_.erase(at);
    if (record.has_lender())
      tx_.put(rows::debt / first_number(in.shard) / id,
              loan_of(record.lender(), record.pages(), id));
    auto& held = in.list.mutable_held_bytes()->at(position_up_to(in.list, name.epoch));
    held -= std::min(held, bytes_of_segment(*segment, record));
  }

  transaction& tx_;
  std::size_t rows_ = 0, bytes_ = 0;
};

}  // namespace

void begin_epoch(transaction& tx, std::uint32_t shard, std::uint64_t snapshot) {
  const auto& here = tx.source().here();
  shard_epochs in(here, shard, epoch_in(here.rows(shard)));
  if (snapshot <= in.epoch.last()) return;
  in.epoch.set_last(snapshot);
  in.list.add_ids(snapshot);
  in.list.add_held_bytes(0);
  in.store(tx);
}

bool keeps_former_rows(const machine::module_reader& shard) {
  return epoch_in(shard).newest() != 0;
}

void keep_former_rows(const machine::module_reader& shard, machine::row_changes& changes) {
  const auto is_kept = [](const machine::row_changes::value_type& one) {
    const auto& [where, suffix] = one.first;
    // Only folds and caches read a write log.
    if (where == rows::write_log.where && suffix.starts_with(rows::write_log.suffix)) return false;
    return where == tables::segments || has_former_rows(where);
  };
  if (std::ranges::none_of(changes, is_kept)) return;
  auto epoch = epoch_in(shard);
  if (epoch.newest() == 0) return;
  row_keeper keeper(shard, std::move(epoch));
  for (auto& one : changes)
    if (one.first.first == tables::segments)
      keeper.keep_segment(one.first.second, one.second);
    else if (is_kept(one))
      keeper.keep_row(one.first.first, one.first.second, !one.second);
  keeper.add_to(changes);
}

void sweep_epochs(transaction& tx, const SnapshotChange& wish, Reply& reply) {
  const auto& here = tx.source().here();
  const auto first = shard_of(tx.command().inode());
  if (!here.has(first)) throw elsewhere{first};
  // A snapshot that is still being finished may be among the deleted ones.
  for (auto shard = here.next_with_rows(tables::intents, first); here.has(shard);
       shard = here.next_with_rows(tables::intents, shard + 1))
    tx.source().require_unfrozen(shard);
  // No standby and no backup may have the sweep without the deletion.
  tx.follow(wish.tick(), wish.time_ms());
  row_sweeper sweeper(tx);
  for (auto shard = first; here.has(shard); ++shard) {
    auto epoch = epoch_in(here.rows(shard));
    auto is_unswept = epoch.has_sweep_from();
    if (epoch.known_tick() < wish.tick() || (is_unswept && !sweeper.is_tired())) {
      shard_epochs in(here, shard, std::move(epoch));
      in.forget_deleted(wish);
      if (in.epoch.has_sweep_from() && !sweeper.is_tired()) sweeper.sweep(in);
      in.store(tx);
      is_unswept = in.epoch.has_sweep_from();
    }
    if (is_unswept) reply.set_more(true);
  }
  *reply.mutable_piece() = here.described();
}

void sum_held_bytes(const piece& here, std::uint32_t first_shard, Reply& reply) {
  if (!here.has(first_shard)) throw elsewhere{first_shard};
  std::map<std::uint64_t, std::uint64_t> sums;
  for (auto shard = first_shard; here.has(shard); ++shard) {
    const shard_epochs in(here, shard, epoch_in(here.rows(shard)));
    for (int index = 0; const auto id : in.list.ids())
      sums[id] += in.list.held_bytes(index++);
  }
  for (const auto& [id, bytes] : sums) {
    auto& one = *reply.mutable_snapshots()->add_all();
    one.set_id(id);
    one.set_held_bytes(bytes);
  }
  *reply.mutable_piece() = here.described();
}

}  // namespace dunlin::files
