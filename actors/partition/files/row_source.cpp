#include "actors/partition/files/row_source.hpp"

#include "runtime/observe/planted.hpp"

namespace dunlin::files {

namespace {

/// A snapshot's rows may lie among any number of later ones. A query that has visited so many rows
/// returns what it has, and is sent again like one that has missed the rows of another partition.
constexpr std::size_t snapshot_rows_max = 8192;

bool is_nested(std::string_view a, std::string_view b) {
  return a.starts_with(b) || b.starts_with(a);
}

bool has_claim(const Member& member, const address& at) {
  return std::ranges::any_of(member.writes(), [&](const Row& one) {
    return static_cast<table>(one.table()) == at.where && at.suffix.starts_with(one.suffix());
  });
}

/// A scan that has stopped early does not depend on the rows behind its last one.
bool would_change(const Row& write, const Read& read) {
  if (write.table() != read.table()) return false;
  if (read.prefix().starts_with(write.suffix())) return true;
  if (read.rows_max() == 0 || !write.suffix().starts_with(read.prefix())) return false;
  const auto rest = write.suffix().substr(read.prefix().size());
  return rest >= read.from() && (std::cmp_less(read.rows_size(), read.rows_max()) ||
                                 rest <= read.rows().rbegin()->suffix());
}

}  // namespace

bool freezes(const Member& locks) {
  return std::ranges::count(locks.writes(), epoch_table, &Row::table) > 0;
}

bool conflicts(const Member& locks, std::uint32_t table, std::string_view prefix, bool writes) {
  if (table == epoch_table || freezes(locks)) return true;
  const auto is_written = [&](const Row& one) {
    return one.table() == table && is_nested(one.suffix(), prefix);
  };
  const auto is_read = [&](const Read& one) {
    return !one.unlocked() && one.table() == table && is_nested(one.prefix(), prefix);
  };
  return std::ranges::any_of(locks.writes(), is_written) ||
         (writes && std::ranges::any_of(locks.reads(), is_read));
}

row_source::row_source(const piece& here, const Query& query)
    : here_(here),
      purpose_(query.has_plan() ? purpose::plan : purpose::query),
      takes_notes_(query.has_plan() || !here.is_whole()),
      horizons_(query.horizons().empty() ? nullptr : &query.horizons()),
      snapshot_(query.has_plan() ? 0 : query.snapshot()),
      snapshot_rows_left_(snapshot_rows_max) {
  take_given(query.known());
}

row_source::row_source(const piece& here, const Command& command)
    : here_(here), purpose_(purpose::command), own_id_(command.chain().id()) {
  take_given(command.chain().members());
}

void row_source::take_given(const member_list& members) {
  for (const auto& member : members) {
    if (here_.has(member.shard()) && !reads_snapshot()) continue;
    given_[member.shard()] = &member;
    for (const auto& one : member.reads())
      given_reads_[{member.shard(), one.table(), one.prefix(), one.from(), one.rows_max()}] = &one;
  }
}

void row_source::anchor_at(std::uint32_t shard) {
  if (!here_.has(shard)) throw elsewhere{shard};
  anchor_ = shard;
}

bool row_source::is_obeyed(const Intent& intent, std::uint32_t shard, bool has_own) const {
  // A command also yields to the intents that wait, or it could starve them.
  if (purpose_ == purpose::command)
    return intent.id() != own_id_ && (intent.granted_tick() != 0 || !has_own);
  // A transaction that got its locks after a query began may count as later than the query.
  const auto is_later = [&](const Piece& one) {
    return one.first() <= shard && shard < one.end() && one.tick() < intent.granted_tick();
  };
  return intent.granted_tick() != 0 && !planted(bug::reader_passes_intent) &&
         !(horizons_ && std::ranges::any_of(*horizons_, is_later));
}

void row_source::require_free(const address& at,
                              const std::function<bool(const Member&)>& is_obstacle) {
  if (is_plan() || !may_have_intents_ || (purpose_ == purpose::command && reads_unlocked)) return;
  const auto [place, is_new] = intents_.try_emplace(at.shard);
  if (is_new) place->second = here_.intents(at.shard);
  const auto has_own = std::ranges::count(place->second, own_id_, &Intent::id) > 0;
  for (const auto& one : place->second)
    if (is_obeyed(one, at.shard, has_own) && is_obstacle(one.locks()))
      throw busy{at.shard, one.id()};
}

void row_source::look_for_intents() {
  may_have_intents_ = here_.has(here_.next_with_rows(tables::intents, here_.described().first()));
}

void row_source::require_unfrozen(std::uint32_t shard) {
  require_free({tables::epochs, "", false, shard}, freezes);
}

Member& row_source::noted(std::uint32_t shard) {
  auto& member = noted_[shard];
  if (!member.has_piece()) {
    member.set_shard(shard);
    *member.mutable_piece() = here_.has(shard) ? here_.described() : given_.at(shard)->piece();
  }
  return member;
}

Read& row_source::note(const read_name& name, const Read& read) {
  auto*& known = noted_reads_[name];
  if (!known) {
    known = &(*noted(std::get<0>(name)).add_reads() = read);
    noted_bytes_ += read.ByteSizeLong();
  }
  return *known;
}

snapshot_reader row_source::snapshot_in(std::uint32_t shard) {
  const auto& stored = here_.rows(shard);
  if (has_snapshot_.contains(shard)) return {stored, snapshot_};
  if (!std::ranges::binary_search(epoch_list_in(stored).ids(), snapshot_)) {
    for (const auto& one : here_.intents(shard))
      if (freezes(one.locks()) && snapshot_ > epoch_in(stored).last()) throw busy{shard, one.id()};
    throw refusal{ERR_STALE};
  }
  has_snapshot_.insert(shard);
  return {stored, snapshot_};
}

// A snapshot never changes, so it needs no locks, and what an earlier step has read stays true.
Read row_source::scan_snapshot(const read_name& name, Read read, const std::string& until) {
  const auto shard = std::get<0>(name);
  const Read* known = nullptr;
  if (const auto given = given_reads_.find(name); given != given_reads_.end())
    known = given->second;
  if (const auto own = noted_reads_.find(name); own != noted_reads_.end()) known = own->second;
  if (!known && !here_.has(shard)) throw elsewhere{shard};
  if (known) read = *known;
  if (here_.has(shard) && (!known || read.has_resume()))
    snapshot_in(shard).perform(read, until, snapshot_rows_left_);
  note(name, read) = read;
  if (read.has_resume()) throw elsewhere{shard};
  return read;
}

std::optional<v1::ModuleRecord> row_source::get(const address& at) {
  if (at.is_content) anchor_at(at.shard);
  if (at.is_content || (!takes_notes_ && here_.has(at.shard))) {
    if (reads_snapshot()) return snapshot_in(at.shard).get(at.where, at.suffix);
    require_free(at, [&](const Member& locks) { return has_claim(locks, at); });
    return here_.rows(at.shard).get(at.where, at.suffix);
  }
  const auto read = scan(at, "", 0);
  std::optional<v1::ModuleRecord> found;
  if (!read.rows().empty()) found.emplace().set_payload(read.rows(0).payload());
  return found;
}

Read row_source::scan(const address& prefix, const std::string& from, std::size_t rows_max,
                      const std::string& until) {
  if (prefix.is_content) anchor_at(prefix.shard);
  Read read;
  read.set_table(static_cast<std::uint32_t>(prefix.where));
  read.set_prefix(prefix.suffix);
  read.set_from(from);
  read.set_rows_max(std::min<std::size_t>(rows_max, UINT32_MAX));
  read.set_unlocked(reads_unlocked);
  const read_name name{prefix.shard, read.table(), prefix.suffix, from, read.rows_max()};
  if (reads_snapshot()) return scan_snapshot(name, std::move(read), until);
  if (here_.has(prefix.shard)) {
    here_.perform(prefix.shard, read);
    require_free(prefix, [&](const Member& locks) {
      return std::ranges::any_of(locks.writes(),
                                 [&](const Row& one) { return would_change(one, read); });
    });
  } else {
    const auto given = given_reads_.find(name);
    const auto needs_lock = purpose_ == purpose::command && !reads_unlocked;
    if (given == given_reads_.end() || (needs_lock && given->second->unlocked()))
      throw elsewhere{prefix.shard};
    *read.mutable_rows() = given->second->rows();
  }
  if (!takes_notes_ || prefix.is_content) return read;
  auto& known = note(name, read);
  known.set_unlocked(known.unlocked() && reads_unlocked);
  return read;
}

void row_source::claim(const address& prefix) {
  if (prefix.is_content) return anchor_at(prefix.shard);
  const auto where = static_cast<std::uint32_t>(prefix.where);
  if (here_.has(prefix.shard))
    require_free(prefix,
                 [&](const Member& locks) { return conflicts(locks, where, prefix.suffix, true); });
  else if (!given_.contains(prefix.shard) ||
           !(is_plan() || has_claim(*given_.at(prefix.shard), prefix)))
    throw elsewhere{prefix.shard};
  if (!is_plan() || has_claim(noted(prefix.shard), prefix)) return;
  auto& write = *noted(prefix.shard).add_writes();
  write.set_table(where);
  write.set_suffix(prefix.suffix);
}

void row_source::report(Reply& reply) {
  for (auto& [shard, member] : noted_)
    *reply.add_members() = std::move(member);
  if (anchor_ && !reply.has_shard()) reply.set_shard(*anchor_);
}

}  // namespace dunlin::files
