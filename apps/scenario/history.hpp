/// HISTORY: what the clients of a scenario have called and heard, key by key, and the verdict on it
/// (X5). One search decides linearizability, durability and staleness: a read that may be stale by
/// some bound counts as begun so much earlier, and a lost write leaves a read that no order
/// explains. A mounted bucket is judged as a whole instead (file_history.hpp).
#pragma once

#include "apps/scenario/file_call.hpp"
#include "apps/testkit/verdicts/linearizable.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace dunlin::scenario {

struct finding {
  enum class kind : std::uint8_t {
    lost,
    stale,
    never_written,
    no_order,
    unexplained,
    undecided,
    listing,
    locks
  };
  kind is{};
  std::string key;
  /// Calls that are wrong together, of which none can be left out; a line each.
  std::vector<std::string> lines;

  std::string text() const;
};

/// Returns for example "1 key" or "2 keys".
std::string counted(std::size_t count, std::string_view noun);

/// Returns one of a finding's lines. A call without an answer has `answered` before `called`.
std::string call_line(std::chrono::nanoseconds called, std::chrono::nanoseconds answered,
                      const std::string& words, const std::string& heard);

class history {
public:
  using time = std::chrono::nanoseconds;
  /// Names bytes; none: no such key.
  using value = std::optional<std::string>;
  static constexpr std::size_t calls_max = 1'000'000, kept_bytes_max = 256U << 20U;

  struct call {
    std::string key;
    std::string words;  ///< for people: `put "7" at n1`
    bool writes = false;
    value written{};
    /// Of a conditional write: what the key must hold.
    std::optional<value> expects{};
    bool is_listed = false;  ///< a listing has only shown whether the key exists
  };
  enum class outcome : std::uint8_t {
    unknown,    ///< a write may take effect at any later time
    done,       ///< a read has seen `seen`
    no_effect,  ///< refused for a reason that says nothing of the key
    mismatch,   ///< a conditional write has found another value than it expects
    absent,     ///< a conditional write has found none
    present,    ///< a conditional write has found a value, but not the one that it expects
  };

  /// Its number. Throws std::length_error beyond calls_max.
  std::size_t called(call what, time at);
  /// `stale_by`: how old what a read has seen may be.
  void answered(std::size_t number, outcome how, value seen, std::string words, time at,
                time stale_by);
  /// Returns a time after that of all calls and replies so far.
  time in_order(time at);
  /// Takes all pages of a listing of "/bucket/prefix". It reads each key that the run has used.
  void listed(const std::string& path, const std::vector<std::string>& keys,
              const std::string& words, time called, time at);
  /// The key, or all of "/bucket/", is not judged. The reason reads like "changed by `request`".
  void leave_out(std::string path, std::string reason) {
    left_out_.emplace(std::move(path), std::move(reason));
  }

  /// Those that are judged by themselves, and that some write was acknowledged for.
  std::vector<std::string> written_keys() const;

  // ---- mounted buckets, which are named "/bucket/" ----

  /// Keeps the bytes of a write while there is room, because NFS may read any part of them.
  /// Returns their MD5.
  std::string keep(std::string_view bytes);
  /// Returns the record for the answer. It is null if the bucket's history has become too large.
  file_call* called_on_files(const std::string& bucket, file_call what, time at);
  void answered_on_files(file_call& call, file_call::outcome how, std::string words, time at);
  /// An NFS client has given a file this path, so listings are judged by it.
  void note_path(const std::string& path);
  /// Counts a judged lock request. It was wrong if there are lines.
  void note_lock(const std::string& bucket, std::vector<std::string> lines);
  /// A cache need not show a change before its file is closed. Returns the place for that time.
  time& note_open(const std::string& bucket, time at) {
    return opens_[bucket].emplace_back(at, time::max()).second;
  }
  /// The run has created the bucket, so even on a live cluster it was empty at first.
  void note_new_bucket(std::string bucket) { new_buckets_.insert(std::move(bucket)); }
  void leave_out_mounts(std::string reason) { mounts_left_out_ = std::move(reason); }
  /// Returns the mounted buckets that are judged.
  std::vector<std::string> mounted_buckets(bool used_before) const;

  struct verdict {
    struct sums {
      std::size_t subjects = 0, calls = 0, unknown = 0;
      std::size_t written = 0, read_back = 0;  ///< of the subjects

      void add(std::size_t more_calls, std::size_t more_unknown, bool is_written, bool is_read);
    };
    sums keys, buckets;                                   ///< that were judged
    std::map<std::string, std::size_t> keys_left_out;     ///< by reason
    std::map<std::string, std::string> buckets_left_out;  ///< with the reason
    std::size_t listings = 0, unjudged_listings = 0, locks = 0;
    std::size_t proofs = 0;  ///< reads that had an acknowledged write to agree with
    std::vector<finding> findings;

    /// Says what was judged, and what was not.
    std::string text() const;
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

  /// Judges the calls on one key that was empty at first, by the times that the records have.
  static std::optional<finding> judge_key(std::span<const record> calls, std::size_t states_max);

private:
  /// What the last recorded listing has shown of a key, unless it may have changed since.
  struct listed_key {
    std::optional<bool> exists;
    std::size_t file_calls = 0;
  };
  /// The listings and locks of one bucket.
  struct bucket_checks {
    std::size_t listings = 0, unjudged_listings = 0, locks = 0;
    std::vector<finding> findings;
  };

  void add_finding(const std::string& bucket, finding::kind is, std::vector<std::string> lines);
  void allow_for_open_files(const std::string& bucket, std::span<file_call*> cached) const;
  /// These return the reason, or an empty text.
  std::string why_left_out(const std::string& key) const;
  std::string why_bucket_is_left_out(const std::string& bucket, bool used_before) const;
  void judge_keys(bool used_before, std::size_t states_max, verdict& to) const;
  void judge_bucket(const std::string& bucket, std::size_t states_max, verdict& to) const;

  std::vector<record> records_;
  std::map<std::string, std::string> left_out_;
  time last_ = time::min();
  std::map<std::string, std::deque<file_call>> mounted_;
  std::size_t file_calls_ = 0;
  std::map<std::string, std::string> kept_;  // by MD5
  std::size_t kept_bytes_ = 0;
  std::set<std::string> new_buckets_;
  std::string mounts_left_out_;
  std::map<std::string, listed_key> listable_;
  std::map<std::string, bucket_checks> checks_;
  std::map<std::string, std::deque<std::pair<time, time>>> opens_;
};

}  // namespace dunlin::scenario
