/// READ: the bytes of one range of an object, in order, from whichever replica has them (K4). Reads
/// one page ahead, fails over, asks a further replica if one is slow, and reports replicas that
/// lack a page. Knows no clock, no actor.
#pragma once

#include "messages/byte_chain.hpp"
#include "messages/vocabulary.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace dunlin {

/// A PageRun with its replicas.
struct resolved_run {
  std::uint32_t replica_set = 0;
  std::vector<node_id> nodes;
  std::string first_page;
  std::uint64_t page_bytes = 0;
  std::uint64_t length = 0;
};

/// One page's part of the range.
struct segment {
  std::size_t run = 0;
  std::uint64_t page = 0;    ///< index in the run
  std::uint64_t offset = 0;  ///< inside the page
  std::uint64_t length = 0;
  std::uint64_t planned = 0;  ///< the bytes of the range that precede it
};

/// Walks the pages of [offset, offset + length) of an object.
class read_plan {
public:
  read_plan(std::vector<resolved_run> runs, std::uint64_t offset, std::uint64_t length);
  std::optional<segment> next();
  const resolved_run& run(std::size_t index) const { return runs_[index]; }

private:
  std::vector<resolved_run> runs_;
  std::size_t run_ = 0;
  std::uint64_t at_ = 0;  // inside the run
  std::uint64_t left_ = 0, planned_ = 0;
};

class read_core {
public:
  struct limits {
    std::size_t ahead_max = 2;  ///< segments fetched or held at once
  };

  // ---- effects ----
  /// Read the segment from `node`, then call on_fetched().
  struct fetch {
    std::uint64_t sequence = 0;
    segment what;
    node_id node;
    bool insists = false;  ///< a congested node must not refuse it
    std::size_t attempt = 0;
    bool has_spare = false;  ///< call on_slow() if the answer takes long
  };
  /// A node that was asked later has answered first.
  struct overtaken {
    node_id node;
  };
  struct deliver {
    byte_chain bytes;  ///< empty: the end
  };
  struct failed {
    ec why = ec::unavailable;
  };
  struct repair {
    node_id node;
    segment what;
    node_id source;
  };
  using effect = std::variant<fetch, deliver, failed, repair, overtaken>;
  using effects = std::vector<effect>;

  /// Puts the replicas of a run in the order to try them, knowing how often each has failed here.
  using order_nodes = std::function<std::vector<node_id>(
      const resolved_run& of, const std::map<node_id, std::uint32_t>& failures)>;

  read_core(limits bounds, read_plan plan, order_nodes order)
      : limits_(bounds), plan_(std::move(plan)), order_(std::move(order)) {}

  /// The client wants up to `size` bytes; one wish at a time.
  effects on_want(std::size_t size);
  /// A segment fails with not_found or damaged only if every replica has answered so.
  effects on_fetched(std::uint64_t sequence, std::size_t attempt, result<byte_chain> outcome);
  bool waits_for(std::uint64_t sequence, std::size_t attempt) {
    return awaiting(sequence, attempt) != nullptr;
  }
  /// Asks the next replica too. The first good answer counts.
  effects on_slow(std::uint64_t sequence, std::size_t attempt);

  const resolved_run& run(std::size_t index) const { return plan_.run(index); }

private:
  struct fetching {
    std::uint64_t sequence = 0;
    segment what;
    std::vector<node_id> candidates;
    std::size_t asked = 0;                // of the candidates, from the first
    std::map<std::size_t, bool> awaited;  // by attempt: whether it insists
    bool insists = false;
    std::vector<node_id> lacking;
    bool unreachable = false;
    bool damaged = false;
    std::optional<byte_chain> bytes;  // what the client has not taken yet

    bool has_failed() const { return !bytes && awaited.empty(); }
  };
  fetching* awaiting(std::uint64_t sequence, std::size_t attempt);
  static void ask_next(effects& out, fetching& of);
  void read_ahead(effects& out);
  void answer(effects& out);
  void fail_over(effects& out, fetching& of, std::size_t attempt, ec why);
  ec verdict(const fetching& of) const;

  limits limits_;
  read_plan plan_;
  order_nodes order_;
  std::deque<fetching> segments_;
  std::map<node_id, std::uint32_t> failures_;
  std::uint64_t sequences_ = 0;
  std::optional<std::size_t> wanted_;
  bool broken_ = false;  // a segment has failed
  bool planned_ = false;
};

}  // namespace dunlin
