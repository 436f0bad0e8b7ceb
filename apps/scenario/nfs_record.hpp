/// NFS RECORD: puts the calls of a scenario's NFS clients into the history. A call is a list of
/// words, as in file_primitives.cpp.
#pragma once

#include "apps/scenario/lock_history.hpp"

#include <functional>

namespace dunlin::scenario {

/// Lua keeps a file as one string: its stateid, and then its handle.
inline constexpr std::size_t stateid_bytes = 16;

class nfs_record {
public:
  using texts = std::vector<std::string>;

  struct caller {
    std::int64_t number = 0;
    std::string bucket, node;
  };
  /// `status` is for example "OK", "ERR_NOENT" or "no answer".
  using on_reply =
      std::function<void(const std::string& status, const texts& values, history::time at)>;

  explicit nfs_record(history& into) : into_{into} {}

  /// Returns the function that takes the call's reply.
  on_reply called(const caller& who, const texts& words, history::time at);

  lock_history locks;

private:
  /// Returns null for a call that says nothing of the tree, such as a lock.
  file_call* called_on_tree(const caller& who, const texts& words, history::time at);
  lock_history::ticket called_on_locks(const caller& who, const texts& words, history::time at);
  /// A bucket counts as mounted only when a mount has succeeded, so that call comes whole.
  void mounted(const std::string& bucket, const std::string& root, history::time at);
  void answered(file_call& call, const std::string& status, const texts& values, history::time at);
  std::string path_of(const std::string& handle, const std::string& name = {}) const;

  history& into_;
  std::map<std::string, std::string> paths_;  // by handle, as it was last found
  /// By client and handle, where the history keeps the time of an open's close.
  std::multimap<std::pair<std::int64_t, std::string>, history::time*> unclosed_;
};

}  // namespace dunlin::scenario
