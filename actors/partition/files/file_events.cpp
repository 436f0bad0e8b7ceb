#include "actors/partition/files/file_events.hpp"

#include "actors/partition/files/graph.hpp"
#include "actors/partition/files/operations.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/bucket_hash.hpp"

namespace dunlin::files {
namespace {

constexpr int remembered_names_max = 4;

auto find_remembered(const Inode& file, std::uint64_t directory, const std::string& name) {
  return std::ranges::find_if(file.names(), [&](const Inode::Name& one) {
    return one.directory() == directory && one.name() == name;
  });
}

/// The parent is searched if a directory does not know its name.
std::optional<std::string> name_of_directory(const view& in, const Inode& directory) {
  if (!directory.names().empty()) return directory.names(0).name();
  name_cursor siblings(in, directory.parent(), "");
  for (std::size_t seen = 0; seen < batch_rows; ++seen) {
    const auto one = siblings.next();
    if (!one) break;
    if (one->number() == directory.number()) return one->name();
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> key_below(const view& in, std::uint64_t number, std::string key) {
  const unlocked_reads unlocked(in, !in.is_watched);
  while (number != root_inode) {
    const auto directory = in.named_inode(number);
    const auto name = name_of_directory(in, directory);
    if (!name || key.insert(0, *name + '/').size() > machine::key_bytes_max) return std::nullopt;
    number = directory.parent();
  }
  return key;
}

std::string path_of_directory(const view& in, std::uint64_t number) {
  require_directory(in.inode(number));
  auto path = key_below(in, number, "").value_or("");
  if (!path.empty()) path.pop_back();
  return path;
}

file_notifier::file_notifier(transaction& tx)
    : notifier(tx.stored().partition(), tx.stored().bucket_id(),
               machine::rules_of(tx.stored().partition(), tx.stored().bucket_id())),
      tx_(tx) {}

bool file_notifier::is_wanted(events::Kind kind) const {
  return std::ranges::any_of(rules().all(), [&](const auto& one) { return wants(one, kind); });
}

void file_notifier::add(events::Event event) {
  const auto& command = tx_.command();
  if (command.has_caller())
    event.mutable_cause()->set_principal("uid:" + std::to_string(command.caller().uid()));
  const auto hash = bucket_hash(event.dropped() > 0 ? event.target() : event.key());
  // The locks of an expired client must not wait for a backlog, so that row names no target.
  const auto target = command.has_evict() ? "" : event.target();
  const auto at = rows::event.beside(first_number(hash % shard_count)) / hash / target;
  if (!tx_.source().is_plan() && tx_.source().here().has(at.shard))
    require(!machine::refuses_events(tx_.stored().partition(), target), ERR_DELAY);
  tx_.get(at);  // makes the shard a member of the transaction
  tx_.put(at, event);
}

void file_notifier::report_key(events::Kind kind, const std::string& key, const Inode& file) {
  tx_.note_changed(key);
  if (const auto* rule = find_rule(rules(), kind, key))
    add(describe(*rule, kind, key, as_object(tx_, file).value_or(v1::ObjectRecord())));
}

void file_notifier::report_without_key(events::Kind kind) {
  tx_.note_all_below("");
  for (const auto& rule : rules().all()) {
    if (!wants(rule, kind)) continue;
    auto event = describe(rule, kind, "", {});
    event.set_dropped(1);
    add(std::move(event));
  }
}

void file_notifier::report_name(events::Kind kind, std::uint64_t directory, const std::string& name,
                                std::uint64_t number) {
  if (!is_wanted(kind) && !tx_.is_watched) return;
  const auto file = tx_.named_inode(number);
  if (file.type() != REGULAR && file.type() != DIRECTORY) return;
  const auto key = key_below(tx_, directory, file.type() == DIRECTORY ? name + '/' : name);
  key ? report_key(kind, *key, file) : report_without_key(kind);
}

void file_notifier::report_contents(const Inode& file) {
  for (const auto& one : file.names())
    report_name(events::PUT, one.directory(), one.name(), file.number());
  if (std::cmp_less(file.names_size(), file.links())) report_without_key(events::PUT);
}

void report_close(transaction& tx, const State& state) {
  if (!state.created() && !state.has_content_tick() && (state.access() & share_write) == 0) return;
  file_notifier notes(tx);
  if (!notes.has_listeners()) return;
  const auto file = tx.get(rows::inode / state.inode());
  if (file && (state.created() || state.content_tick() != file->content_tick()))
    notes.report_contents(*file);
}

void report_write(transaction& tx, const Command& command, const Inode& file) {
  if (command.state().number() == 0) return file_notifier(tx).report_contents(file);
  if (!tx.is_watched || open_of(tx, command.caller(), command.state(), file.number()).watched())
    return;
  if (std::cmp_less(file.names_size(), file.links())) return tx.note_all_below("");
  for (const auto& one : file.names())
    note_path(tx, one.directory(), one.name());
}

void note_path(transaction& tx, std::uint64_t directory, const std::string& rest) {
  if (!tx.is_watched) return;
  const auto key = key_below(tx, directory, rest);
  key ? tx.note_changed(*key) : tx.note_all_below("");
}

void require_room_for_events(const view& in, const Member& member) {
  const auto target_at = rows::event.suffix.size() + sizeof(std::uint64_t);
  for (const auto& one : member.writes())
    if (rows::is_event(static_cast<table>(one.table()), one.suffix()) &&
        one.suffix().size() > target_at)
      require(!machine::refuses_events(in.stored().partition(), one.suffix().substr(target_at)),
              ERR_DELAY);
}

bool remember_name(Inode& file, std::uint64_t directory, const std::string& name) {
  if (find_remembered(file, directory, name) != file.names().end()) return false;
  if (file.type() == DIRECTORY) file.clear_names();
  if (file.names_size() == remembered_names_max) file.mutable_names()->DeleteSubrange(0, 1);
  auto& added = *file.add_names();
  added.set_directory(directory);
  added.set_name(name);
  return true;
}

void forget_name(Inode& file, std::uint64_t directory, const std::string& name) {
  const auto found = find_remembered(file, directory, name);
  if (found != file.names().end()) file.mutable_names()->erase(found);
}

}  // namespace dunlin::files
