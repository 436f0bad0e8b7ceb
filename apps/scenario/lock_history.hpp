/// LOCK HISTORY: judges the exclusive locks of a scenario's NFS clients as their replies arrive.
///
/// No two clients surely hold the same byte at once, and no lock is denied unless another client
/// may hold one of its bytes. A lock is sure from its grant until its client asks to release it, or
/// until that client's lease may have run out.
#pragma once

#include "apps/scenario/history.hpp"

#include <list>
#include <memory>

namespace dunlin::scenario {

class lock_history {
public:
  using time = history::time;

  /// A close is an unlock of all bytes.
  struct request {
    std::int64_t client = 0;
    std::string handle;
    bool locks = false;
    std::uint64_t first = 0, last = UINT64_MAX;
    std::string words{};
  };
  struct call {
    request asked;
    time called{}, answered = time::min();
    bool is_granted = false, may_have_ended = false, may_be_denied = false;
  };
  using ticket = std::shared_ptr<call>;

  ticket called(request what, time at);
  /// `status` is for example "OK", "ERR_DENIED" or "no answer". Returns the lines of a finding.
  std::vector<std::string> answered(const ticket& of, const std::string& status, time at);

  /// A request has succeeded, so the client's lease lasts at least `until`.
  void renewed(std::int64_t client, time until, time at);
  /// The client crashes, reboots or unmounts.
  void may_have_left(std::int64_t client);

private:
  bool is_sure(const call& one, time at) const;
  std::vector<std::string> judge_grant(const ticket& granted, time at);

  /// By handle: the locks that may be held, and the unlocks that may still take effect.
  std::map<std::string, std::list<ticket>> open_;
  std::map<std::int64_t, time> lease_ends_;
};

}  // namespace dunlin::scenario
