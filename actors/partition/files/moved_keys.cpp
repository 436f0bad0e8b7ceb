#include "actors/partition/files/moved_keys.hpp"

#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/operations.hpp"

namespace dunlin::files {

namespace {

/// A decision must hold the rows of one step.
constexpr std::size_t reported_entries_max = 32, reported_bytes_max = 24U << 10U,
                      event_overhead_bytes = 256;

/// The janitor finds these rows among the unfinished splits of leaves. The former path follows,
/// with its slash. It is empty if no removal is to be reported.
row<Chore> moves_of(std::uint64_t directory) { return rows::split / directory / "e"; }

/// Returns whether a rule may match a key below the path.
bool is_watched(const events::Rules& rules, events::Kind kind, const std::string& path) {
  return !path.empty() && std::ranges::any_of(rules.all(), [&](const events::Rule& one) {
    return wants(one, kind) &&
           (path.starts_with(one.key_prefix()) || one.key_prefix().starts_with(path));
  });
}

void store_move(transaction& tx, std::uint64_t directory, const std::string& former,
                std::uint64_t hash) {
  Chore chore;
  chore.set_kind(Chore::REPORT_MOVE);
  chore.set_inode(directory);
  chore.set_hash(hash);
  tx.put(moves_of(directory) / former, chore);
  tx.chores.push_back(chore);
}

void begin_move(transaction& tx, file_notifier& notes, std::uint64_t directory, std::string former,
                const std::string& present) {
  if (!is_watched(notes.rules(), events::DELETION, former)) former.clear();
  if (moves_of(directory).suffix.size() + former.size() > machine::key_bytes_max) {
    notes.report_without_key(events::DELETION);
    former.clear();
  }
  if (!former.empty() || is_watched(notes.rules(), events::COPY, present))
    store_move(tx, directory, former, 0);
}

/// Returns the directory that has the path now, or 0.
std::uint64_t directory_at(const view& in, const std::string& path) {
  auto number = path.empty() ? 0 : root_inode;
  for (const auto& name : components_of(path)) {
    const auto entry = find_entry(in, number, name);
    if (!entry || !entry->directory()) return 0;
    number = entry->number();
  }
  return number;
}

class move_reporter {
public:
  move_reporter(transaction& tx, std::string former, std::string present)
      : tx_(tx),
        notes_(tx),
        former_(std::move(former)),
        present_(std::move(present)),
        successor_(directory_at(tx, former_)) {}

  /// Returns how many of the entries it has reported. It asks each partition once for their rows.
  std::size_t report_some(const std::vector<scanned<Entry>>& entries) {
    gathering reads;
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < entries.size() && bytes < reported_bytes_max; ++count) {
      const auto& entry = entries[count].value;
      bytes += former_.size() + present_.size() + 2 * (entry.name().size() + event_overhead_bytes);
      reads.attempt([&] { report(entry); });
    }
    reads.finish();
    return count;
  }

private:
  void report(const Entry& entry) {
    const auto file = tx_.named_inode(entry.number());
    const auto name = sorted_name(entry);
    const auto former = former_.empty() ? "" : former_ + name;
    const auto present = present_.empty() ? "" : present_ + name;
    if (as_object(tx_, file)) {
      if (!former.empty() && !is_replaced(entry)) report_key(events::DELETION, former, file);
      report_key(events::COPY, present, file);
    }
    if (entry.directory()) begin_move(tx_, notes_, entry.number(), former, present);
  }

  /// A removal must not be the last event of a key that a client has written again.
  bool is_replaced(const Entry& entry) const {
    const auto other = successor_ == 0 ? std::nullopt : find_entry(tx_, successor_, entry.name());
    return other && other->directory() == entry.directory();
  }

  void report_key(events::Kind kind, const std::string& key, const Inode& file) {
    if (key.empty() || key.size() > machine::key_bytes_max) return notes_.report_without_key(kind);
    notes_.report_key(kind, key, file);
  }

  transaction& tx_;
  file_notifier notes_;
  std::string former_, present_;
  std::uint64_t successor_;  ///< the directory at the former path
};

}  // namespace

void report_move_later(transaction& tx, std::uint64_t directory) {
  if (!tx.source().is_plan() && !tx.has_rules_of_23()) return;
  const auto& command = tx.command();
  file_notifier notes(tx);
  const auto path = [&](events::Kind kind, std::uint64_t parent, const std::string& name) {
    return notes.is_wanted(kind) ? key_below(tx, parent, name + '/').value_or("") : "";
  };
  const auto former = path(events::DELETION, command.inode(), command.rename().name());
  const auto present =
      path(events::COPY, command.rename().to_directory(), command.rename().to_name());
  try {
    begin_move(tx, notes, directory, former, present);
  } catch (const elsewhere&) {
    // The rename has claimed the directory's shard, so only a plan of release 22 lacks this row.
    if (tx.source().is_plan() || command.seed() == 0) throw;
  }
}

void report_moved_keys(transaction& tx, std::uint64_t directory) {
  const auto moves = tx.scan(moves_of(directory), 1);
  if (moves.empty()) return;
  const auto& former = moves.front().rest;
  const auto hash = moves.front().value.hash();
  if (!tx.get(rows::inode / directory) || file_notifier(tx).rules().all().empty())
    return tx.erase(moves_of(directory) / former);
  const auto leaf = leaf_at(tx, directory, hash);
  const auto entries = tx.scan(rows::by_cookie / leaf.id, reported_entries_max, keys::number(hash));
  const auto count =
      move_reporter(tx, former, key_below(tx, directory, "").value_or("")).report_some(entries);
  const auto ends_leaf = count == entries.size() && count < reported_entries_max;
  const auto next = (ends_leaf ? leaf.last : entries[count - 1].number()) + 1;
  next > last_hash ? tx.erase(moves_of(directory) / former)
                   : store_move(tx, directory, former, next);
}

}  // namespace dunlin::files
