#include "actors/partition/files/rows.hpp"
#include "actors/partition/files/epochs.hpp"
#include "actors/partition/files/lock_index.hpp"
#include "actors/partition/machine/event_rows.hpp"
#include "messages/cache_types.hpp"

namespace dunlin::files {

std::optional<v1::ModuleRecord> view::find(const address& at) const {
  if (const auto own = changes_.find(at.shard); own != changes_.end())
    if (const auto changed = own->second.find({at.where, at.suffix}); changed != own->second.end())
      return changed->second;
  return source_.get(at);
}

std::map<std::string, std::string> view::payloads(const address& prefix, const std::string& from,
                                                  std::size_t rows_max,
                                                  const std::string& until) const {
  std::map<std::string, std::string> all;
  std::set<std::string> erased;
  if (const auto own = changes_.find(prefix.shard); own != changes_.end())
    for (auto one = own->second.lower_bound({prefix.where, prefix.suffix + from});
         one != own->second.end(); ++one) {
      const auto& [in, suffix] = one->first;
      if (in != prefix.where || !suffix.starts_with(prefix.suffix)) break;
      if (one->second)
        all.emplace(suffix.substr(prefix.suffix.size()), one->second->payload());
      else
        erased.insert(suffix.substr(prefix.suffix.size()));
    }
  auto read = source_.scan(prefix, from, std::max(rows_max, rows_max + erased.size()), until);
  for (auto& one : *read.mutable_rows())
    if (!erased.contains(one.suffix()))
      all.emplace(std::move(*one.mutable_suffix()), std::move(*one.mutable_payload()));
  while (all.size() > rows_max)
    all.erase(std::prev(all.end()));
  return all;
}

Inode view::inode(std::uint64_t number) const {
  if (auto found = get(rows::inode / number)) return std::move(*found);
  require(number == root_inode, ERR_STALE);
  Inode root;
  root.set_number(root_inode);
  root.set_type(DIRECTORY);
  root.set_mode(0777);
  root.set_links(2);
  return root;
}

Inode view::named_inode(std::uint64_t number) const {
  if (number == root_inode) return inode(number);
  auto found = get(rows::inode / number);
  require_consistent(found.has_value());
  return std::move(*found);
}

void view::require_consistent(bool condition) const {
  if (condition) return;
  require(!source_.reads_snapshot(), ERR_STALE);
  // After a merge, a transaction may still be half finished within one partition.
  if (source_.is_mixed() || source_.here().next_with_rows(tables::intents, 0) < shard_count)
    throw busy{};
  throw refusal{ERR_STALE};
}

Time view::now_after(const Time& last) const {
  constexpr std::uint32_t nanos_in_ms = 1'000'000;
  auto time = now();
  if (has_rules_of_23() && last.seconds() == time.seconds() &&
      last.nanos() - time.nanos() < nanos_in_ms - 1)
    time.set_nanos(last.nanos() + 1);
  return time;
}

Time view::now() const {
  Time time;
  const auto stamp_ms = stored().partition().stamp_ms();
  time.set_seconds(stamp_ms / 1000);
  time.set_nanos(static_cast<std::uint32_t>(stamp_ms % 1000) * 1'000'000);
  return time;
}

bool gathering::attempt(const std::function<void()>& work) try {
  work();
  return true;
} catch (const elsewhere& missed) {
  if (!first_) first_ = missed;
  return false;
}

void transaction::write(const address& at, std::optional<v1::ModuleRecord> record) {
  source().claim(at);
  if (at.where == tables::inodes) only_counted_.erase(keys::read_number(at.suffix));
  write_unchecked(at, std::move(record));
}

void transaction::write_unchecked(const address& at, std::optional<v1::ModuleRecord> record) {
  changes_[at.shard][{at.where, at.suffix}] = std::move(record);
}

void transaction::touch(Inode& file) {
  file.set_change(next_tick());
  *file.mutable_ctime() = now_after(file.ctime());
  if (file.quota() != 0) inodes_in_quotas.insert(file.number());
  put(rows::inode / file.number(), file);
  if (file.delegations() != Inode::UNDELEGATED) delegated.insert(file.number());
}

void transaction::count(Inode directory, int links) {
  directory.set_links(directory.links() + links);
  directory.set_change(next_tick());
  *directory.mutable_ctime() = *directory.mutable_mtime() = now_after(directory.ctime());
  const auto at = rows::inode / directory.number();
  const auto [place, is_new] = changes_[at.shard].try_emplace({at.where, at.suffix});
  if (is_new || only_counted_.contains(directory.number()))
    only_counted_[directory.number()] += links;
  place->second.emplace().set_payload(directory.SerializeAsString());
}

std::uint64_t transaction::new_number(std::uint32_t shard) {
  // No tick gets this far, so counted and drawn numbers never meet.
  constexpr auto drawn_bit = 1ULL << (shard_shift - 1);
  shard %= shard_count;
  if (command_.seed() == 0) return first_number(shard) | next_tick();
  const auto draw = (command_.seed() + 2 * ++drawn_numbers_) % (drawn_bit - 1);
  return first_number(shard) | drawn_bit | draw;
}

std::size_t transaction::size() const {
  std::size_t sum = 0;
  for (const auto& [shard, own] : changes_)
    sum += own.size();
  return sum;
}

void transaction::hand_out(Member& to) {
  for (const auto& [at, record] : changes_[to.shard()]) {
    const auto number = at.first == tables::inodes ? keys::read_number(at.second) : 0;
    if (only_counted_.contains(number)) {
      auto& counted = *to.add_counts();
      counted.set_directory(number);
      counted.set_links(only_counted_.at(number));
      continue;
    }
    auto& written = *to.add_writes();
    written.set_table(static_cast<std::uint32_t>(at.first));
    written.set_suffix(at.second);
    if (record) written.set_payload(record->payload());
  }
  changes_.erase(to.shard());
}

void transaction::commit() {
  using machine::status;
  if (!writer_) return;
  machine::keyed_changes all;
  std::vector<std::pair<std::uint32_t, events::Event>> caused;
  for (auto& [shard, own] : changes_) {
    if (!source().here().has(shard)) throw elsewhere{shard};
    for (auto one = own.lower_bound({rows::event.where, rows::event.suffix});
         one != own.end() && rows::is_event(one->first.first, one->first.second);
         one = own.erase(one))
      caused.emplace_back(shard,
                          machine::context::parse<events::Event>(one->second.value().payload()));
    if (has_rules_of_22()) serve_snapshots(shard, own);
    if (has_rules_of_22()) index_locks(source().here().rows(shard), own);
    all.emplace_back(source().here().rows(shard).key(), &own);
  }
  const auto code = writer_->commit(all, obeys_quota);
  require(code != status::OVER_QUOTA, ERR_DQUOT);
  require(code != status::FENCED, ERR_FENCED);
  require(code == status::OK, ERR_INVAL);
  if (new_attributes) announce(new_attributes->first, new_attributes->second);
  for (const auto& key : changed_keys_)
    writer_->partition().announce(next_tick(), cached::object, writer_->bucket_id() + key);
  for (auto& [shard, event] : caused) {
    event.set_tick(next_tick());
    machine::add_event(writer_->partition(), shard_key(shard), std::move(event));
  }
}

void transaction::serve_snapshots(std::uint32_t shard, machine::row_changes& own) {
  // A count takes no exclusive lock. The steps of a chain have waited for the snapshot already.
  const auto is_in_snapshots = [](const auto& one) { return has_former_rows(one.first.first); };
  if (!command_.has_step() && std::ranges::any_of(own, is_in_snapshots))
    source().require_unfrozen(shard);
  keep_former_rows(source().here().rows(shard), own);
}

void transaction::announce(const Inode& file, std::uint64_t base) {
  Query item;
  item.set_inode(file.number());
  item.mutable_stat();
  Inode attributes;
  copy_attributes(file, attributes);
  machine::partial_change only{base};
  only.part.set_attributes(attributes.SerializeAsString());
  writer_->partition().announce(next_tick(), cached::file,
                                writer_->bucket_id() + item.SerializeAsString(), only);
}

void transaction::note_changed(std::string key) {
  if (is_watched) changed_keys_.insert(std::move(key));
}

void transaction::note_all_below(const std::string& prefix) {
  note_changed(prefix + cached::all_below);
}

void transaction::discard() {
  changed_keys_.clear();
  changes_.clear();
  only_counted_.clear();
  chores.clear();
  dropped_ranges = 0;
  new_snapshot = 0;
  new_attributes.reset();
}

}  // namespace dunlin::files
