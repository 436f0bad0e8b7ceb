/// SESSION TABLE: the sessions that an access node is serving. It is only a cache: the root
/// partition has the sessions, and each bucket has the replies that matter (F18).
#pragma once

#include "actors/nfs_gateway/back_channel.hpp"
#include "actors/nfs_gateway/close_tables.hpp"
#include "actors/nfs_gateway/owner_table.hpp"
#include "runtime/synchronized.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace dunlin::nfs {

using std::chrono::milliseconds;

struct served_session {
  struct slot {
    std::optional<std::uint32_t> sequence;
    std::string reply;  ///< empty: a repeated request runs again
    std::pair<std::uint32_t, std::uint32_t> user_and_security;  ///< only these get the reply
  };
  /// A lock owner, a bucket id and an inode.
  using locked_file = std::tuple<std::string, std::string, std::uint64_t>;
  enum class order : std::uint8_t { next, repeated, ahead, behind };

  order judge(std::uint32_t slot_number, std::uint32_t sequence) const;
  /// Another gateway may have noted a later time already.
  void inform(milliseconds at) { informed_at = std::max(informed_at, at); }
  void use(milliseconds at) {
    used_at = std::max(used_at, at);
    silent_sweeps = 0;
    has_lapsed = false;
  }
  /// Takes what the reply to a renewal says about this session.
  void note_renewal(const files::SessionReply& reply);

  files::Session record;
  std::vector<slot> slots;
  bool was_created_here = false;
  bool takes_high_ports = false;  ///< a call from one has passed require_own_client()
  std::string account;            ///< through whose addresses it may be used
  bool has_reclaimed = false;     ///< false: the root partition knows
  std::uint64_t connection = 0;   ///< the newest one that has used it
  milliseconds renewed_at{};      ///< when the last confirmed renewal was sent
  milliseconds used_at{};
  std::uint64_t renewed_tick = 0;  ///< no renewal by this node is later
  int silent_sweeps = 0;
  bool has_lapsed = false;   ///< this node has reported the end of the lease
  bool has_revoked = false;  ///< the client has to free a delegation
  back_channel back;

  /// When each bucket last answered a command, by id. Any unanswered call empties this.
  std::map<std::string, milliseconds> committed_at;
  /// When the client may last have learned of a change. Cached metadata must be younger.
  milliseconds informed_at{};
  /// The highest change attribute that the cache has given to the client, by bucket and shard.
  std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> seen_changes;
  /// Opens for reading that the partition need not check again, each with its user, by bucket id
  /// and inode.
  std::map<std::pair<std::string, std::uint64_t>, std::pair<files::StateId, std::uint32_t>>
      read_opens;
  ordinary_opens opens;
  std::set<locked_file> locked_files;  ///< for NFSv4.0, as the next
  owner_table owners;
};

/// Thread safe. Only keep_reply() may be called under the lock of a session.
class session_table {
public:
  using entry = std::shared_ptr<synchronized<served_session>>;

  entry find(const files::SessionId& id);
  std::vector<entry> of_client(std::uint64_t client);
  /// Notes that the root partition has renewed the session. Known slots stay as they are.
  entry put(const files::Session& record, milliseconds renewed_at, std::uint64_t connection,
            std::string_view account);
  void erase(const files::SessionId& id);
  /// Keeps the reply if the slot is still at that sequence, and if the node has room.
  void keep_reply(served_session::slot& slot, std::uint32_t sequence, std::string_view reply);

  struct swept {
    std::vector<entry> due;     ///< they need a renewal
    std::vector<entry> silent;  ///< they have just gone unused for a whole lease
  };
  static constexpr int sweeps_per_lease = 9;
  /// Also forgets the sessions that were not renewed for two leases.
  swept sweep(milliseconds now, milliseconds lease);
  std::size_t size() { return all_.lock()->size(); }

private:
  synchronized<std::map<std::pair<std::uint64_t, std::uint64_t>, entry>> all_;
  std::atomic<std::size_t> reply_bytes_ = 0;  // never too low; sweep() corrects it
};

}  // namespace dunlin::nfs
