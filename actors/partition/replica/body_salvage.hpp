/// BODY SALVAGE: a snapshot brings along whatever damage its sender's disk has done to small
/// bodies. Before it replaces a state it takes that state's good copies and those of its log, or
/// two snapshots in a row would leave none (docs/decisions/0027).
#pragma once

#include "runtime/storage/kv_store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace dunlin {

class body_salvage {
public:
  /// Null: it cannot be opened.
  using opener = std::function<std::shared_ptr<kv_store>()>;

  /// Applies the own log to the own state, which is not committed afterwards.
  using replayer = std::function<void(kv_store&)>;

  /// `open_own` is called only if there is damage, and `replay` only if the own state lacks a body.
  body_salvage(std::shared_ptr<kv_store> received, opener open_own, replayer replay);

  /// Verifies some more. True: that was all, and what was mended is durable. Throws store_error.
  bool step();

private:
  /// Empty: the own state has no good copy either.
  std::string own_copy(const std::string& row);
  /// Returns whether a second pass may find more.
  bool replay_own_log();

  std::shared_ptr<kv_store> received_, own_;
  opener open_own_;
  replayer replay_;
  std::string from_;
  bool mended_ = false;
  bool is_damage_left_ = false;
};

}  // namespace dunlin
