/// BACK CHANNEL: what a node knows about calling the client of one session (RFC 8881, 2.10.3). It
/// uses one slot, so callbacks go out one after another. Pure.
#pragma once

#include "messages/files/protocol.hpp"
#include "runtime/rpc/service.hpp"

#include <chrono>
#include <list>
#include <map>
#include <set>

namespace dunlin::nfs {

struct back_channel {
  using time = std::chrono::milliseconds;

  /// Whoever still sends on an earlier connection stops.
  void bind(std::weak_ptr<rpc::back_link> to, std::uint64_t connection);
  /// Notes a connection whose client has said what it is for.
  void introduce(std::uint64_t connection);
  /// A connection that has left a callback unanswered for long counts as closed.
  bool is_open(time now) const;
  /// Returns the flags for a SEQUENCE that has arrived at that node, on that connection.
  std::uint32_t status(const files::BackChannel& record, std::string_view node,
                       std::uint64_t connection, time now) const;

  /// Leaves out a recall that is waiting, or that the client has just taken.
  void add(const files::Callback& callback, time now);
  /// Removes the first callback.
  void finish(bool was_taken, time now);

  std::weak_ptr<rpc::back_link> link;
  std::uint64_t binding = 0, bound_connection = 0;
  std::uint32_t sequence = 0;  ///< the client's slot has reached this number
  bool is_in_step = false;     ///< false: the slot may be further on
  bool is_faulty = false;      ///< the slot's number could not be found
  bool is_sending = false;
  std::optional<time> asked_at;  ///< of the callback that has no reply yet
  std::list<files::Callback> waiting;

private:
  std::set<std::uint64_t> introduced_;
  std::map<std::pair<std::string, std::uint64_t>, time> quiet_until_;  ///< by bucket id and state
};

/// Returns the record of a CB_COMPOUND. `operation` follows its CB_SEQUENCE, and may be empty.
std::string callback_record(const files::Session& session, std::uint32_t xid,
                            std::uint32_t sequence, std::string_view operation);

struct callback_outcome {
  bool took_slot = false;  ///< the CB_SEQUENCE has succeeded
  files::Error status = files::OK;
};
/// Returns nothing unless the record is the reply to a CB_COMPOUND.
std::optional<callback_outcome> read_callback_reply(std::string_view record);

}  // namespace dunlin::nfs
