/// JOURNAL: the sealed usage that a node has not delivered yet. A batch never changes once it has
/// its number, so it may be sent any number of times, also by a later run of the node. Thread safe.
#pragma once

#include "messages/vocabulary.hpp"
#include "runtime/clock.hpp"
#include "runtime/tenancy/board.hpp"

namespace dunlin::tenants {

class journal {
public:
  struct parts {
    node_id node;
    std::shared_ptr<board> requests;
    std::shared_ptr<const wall_clock> clock;
    std::shared_ptr<random_source> random;
    /// Replaces the node's file. Returns false if that has failed.
    std::function<bool(const UnsentUsage&)> save;
  };

  journal(parts with, UnsentUsage saved)
      : with_(std::move(with)), unsent_(std::move(saved)), has_file_(!unsent_.batches().empty()) {}

  /// Later batches go to ledgers. Those that are sealed keep their destination.
  void use_ledgers();
  /// Turns what the meter has into batches. Returns false, and leaves it there, if too many wait.
  bool seal();
  std::optional<UsageBatch> oldest();
  void on_delivered(const Recorder& batch);
  /// Brings the file up to date. While deliveries succeed, nothing is written.
  void save();
  /// Seals and saves the rest when the node stops.
  void close();

private:
  /// The batch goes to the place that has this account's rows.
  UsageBatch& add_batch(const std::string& account = {});
  std::uint32_t ledger_for(const std::string& account) const;
  void add_metered();
  void write_file();

  const parts with_;
  std::mutex guard_;
  Recorder own_;
  UnsentUsage unsent_;
  bool has_file_, is_file_current_ = true, uses_ledgers_ = false;
};

}  // namespace dunlin::tenants
