/// FILE EVENTS: the notifications of a file bucket. All events of a key lie in the shard of its
/// hash, whichever inodes it has named, so one partition orders them (docs/decisions/0049). A
/// watched bucket also announces each reported key (docs/decisions/0090).
#pragma once

#include "actors/partition/files/rows.hpp"
#include "actors/partition/machine/notifier.hpp"

namespace dunlin::files {

/// Each report refuses with ERR_DELAY if its target's backlog is full. A second report of a key
/// replaces the first. An operation on contents must also report before it touches them, because
/// from then on its plan cannot visit other partitions.
class file_notifier : public machine::notifier {
public:
  explicit file_notifier(transaction& tx);

  bool has_listeners() const { return tx_.is_watched || !rules().all().empty(); }
  /// Returns whether any rule asks for such events.
  bool is_wanted(events::Kind kind) const;
  void report_key(events::Kind kind, const std::string& key, const Inode& file);
  void report_name(events::Kind kind, std::uint64_t directory, const std::string& name,
                   std::uint64_t number);
  /// Reports new contents under each name of the file.
  void report_contents(const Inode& file);
  /// Sends a notice of a dropped event to each target that might have wanted it.
  void report_without_key(events::Kind kind);

private:
  void add(events::Event event);

  transaction& tx_;
};

/// Reports the file's contents if they have changed while the state allowed writing.
void report_close(transaction& tx, const State& state);
/// Reports a change of the contents at once if it was made without an open, because no close
/// follows. Watches also hear of it if the open is older than they are, since its close may be
/// late.
void report_write(transaction& tx, const Command& command, const Inode& file);
/// Announces the directory's path followed by `rest`, if the bucket is watched.
void note_path(transaction& tx, std::uint64_t directory, const std::string& rest);
/// Refuses with ERR_DELAY if the member is to get an event for which there is no room.
void require_room_for_events(const view& in, const Member& member);

/// Puts the directory's path before `key`. Returns nothing if that is unknown, or too long for a
/// key.
std::optional<std::string> key_below(const view& in, std::uint64_t number, std::string key);
/// The path has no slash at either end. It is empty if it is unknown, or too long for a key.
std::string path_of_directory(const view& in, std::uint64_t number);

/// Returns whether the inode has changed.
bool remember_name(Inode& file, std::uint64_t directory, const std::string& name);
void forget_name(Inode& file, std::uint64_t directory, const std::string& name);

}  // namespace dunlin::files
