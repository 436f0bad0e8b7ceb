/// HISTORY: what the clients of a scenario have called and heard, key by key, and the verdict on it
/// (X5). One search decides linearizability, durability and staleness: a read that may be stale by
/// some bound counts as begun so much earlier, and a lost write leaves a read that no order
/// explains.
#pragma once

#include "apps/testkit/verdicts/linearizable.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace dunlin::scenario {

struct finding {
  enum class kind : std::uint8_t { lost, stale, never_written, no_order, undecided };
  kind is{};
  std::string key;
  /// Calls that are wrong together, of which none can be left out; a line each.
  std::vector<std::string> lines;

  std::string text() const;
};

class history {
public:
  using time = std::chrono::nanoseconds;
  /// Names bytes; none: no such key.
  using value = std::optional<std::string>;
  static constexpr std::size_t calls_max = 1'000'000;

  struct call {
    std::string key;
    std::string words;  ///< for people: `put "7" at n1`
    bool writes = false;
    value written{};
    /// Of a conditional write: what the key must hold.
    std::optional<value> expects{};
  };
  enum class outcome : std::uint8_t {
    unknown,    ///< a write may take effect at any later time
    done,       ///< a read has seen `seen`
    no_effect,  ///< refused for a reason that says nothing of the key
    mismatch,   ///< a conditional write has found another value than it expects
    absent,     ///< a conditional write has found none
  };

  /// Its number. Throws std::length_error beyond calls_max.
  std::size_t called(call what, time at);
  /// `stale_by`: how old what a read has seen may be.
  void answered(std::size_t number, outcome how, value seen, std::string words, time at,
                time stale_by);
  /// Something has changed this key, or any of "/bucket/", and nobody knows how: it is not judged.
  void leave_out(std::string path) { left_out_.insert(std::move(path)); }

  /// Those that are judged, and that some write was acknowledged for.
  std::vector<std::string> written_keys() const;

  struct verdict {
    std::size_t calls = 0, keys = 0, keys_left_out = 0;
    std::size_t unknown = 0;
    std::size_t proofs = 0;  ///< reads that had an acknowledged write to agree with
    std::vector<finding> findings;
  };
  /// `used_before`: keys may hold something at first, as on a live cluster.
  verdict judge(bool used_before, std::size_t states_max = 500'000) const;

  struct record {
    call asked;
    time called{}, answered{}, stale_by{};
    outcome how = outcome::unknown;
    value seen{};
    std::string heard = "no answer";
  };

private:
  bool is_left_out(const std::string& key) const;

  std::vector<record> records_;
  std::set<std::string> left_out_;
};

}  // namespace dunlin::scenario
