/// CLOSE TABLES: the opens whose CLOSE a node may answer by itself, and the closes that it has
/// answered and still has to send (docs/decisions/0043). Pure.
#pragma once

#include "messages/files/protocol.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace dunlin::nfs {

using std::chrono::milliseconds;

/// The ordinary opens that a session has just made through this node, and has not changed since.
class ordinary_opens {
public:
  struct open {
    std::uint64_t inode = 0;
    std::uint32_t seqid = 0, uid = 0;
    bool is_proven = false;

    bool operator==(const open&) const = default;
  };
  /// What a running OPEN asks for.
  struct opening {
    std::string owner;
    std::optional<std::uint64_t> inode{};   ///< absent: it has a name, which may be any file's
    std::optional<std::string> verifier{};  ///< present: it fails on a file that it has not created

    bool operator==(const opening&) const = default;
  };
  /// A bucket id, and the number of a state.
  using key = std::pair<std::string, std::uint64_t>;

  /// These two enclose each OPEN. The first returns what add() needs.
  std::uint64_t begin_opening(opening wish);
  void end_opening(const opening& wish);
  /// Does nothing if the open may have changed since its OPEN began. `verifier` is the file's.
  void add(key name, const open& made, std::string owner, std::string verifier, std::uint64_t begun,
           milliseconds now);
  void forget(const key& name);
  void forget_all();
  /// The client also uses another node, whose requests this one cannot see.
  void note_other_node(milliseconds now);

  /// Forgets the open. Returns whether the partition is sure to accept such a close.
  bool take(const key& name, const open& closed, milliseconds now);

private:
  struct entry {
    open is;
    std::string owner, verifier;
    milliseconds until;
  };

  std::map<key, entry> all_;
  std::vector<opening> openings_;
  std::uint64_t changes_ = 0;
  milliseconds unused_until_{};
};

struct delayed_close {
  std::string bucket_id;
  files::Command command;
};

/// A close stays here until its partition has answered. It may be sent several times.
class delayed_closes {
public:
  /// Returns false if the node or the client has too many. `kept` lives as long as the entry.
  bool add(delayed_close close, milliseconds due_at, std::shared_ptr<void> kept);
  void erase(const delayed_close& close) { all_.erase(key_of(close)); }

  /// These two return closes that nobody is sending, and expect the caller to do so.
  std::vector<delayed_close> take_due(milliseconds now);
  std::vector<delayed_close> take_in(const std::string& bucket_id,
                                     const std::function<bool(std::uint64_t inode)>& is_wanted);
  void put_back(const delayed_close& close);

  /// Returns null if there is no such close.
  const delayed_close* find(const std::string& bucket_id, std::uint64_t client,
                            std::uint64_t state) const;
  std::vector<files::StateId> states_of(const std::string& bucket_id, std::uint64_t client) const;
  /// Returns when take_due() has the next close, or `latest` if that is earlier.
  milliseconds next_due(milliseconds latest) const;
  std::size_t size() const { return all_.size(); }

private:
  /// A bucket id, a client, and the number of a state.
  using key = std::tuple<std::string, std::uint64_t, std::uint64_t>;
  struct entry {
    delayed_close close;
    milliseconds due_at;
    std::shared_ptr<void> kept;
    bool is_taken = false;
  };
  static key key_of(const delayed_close& close);

  std::map<key, entry> all_;
};

}  // namespace dunlin::nfs
