/// REPORT: what an import tells its operator, and whether it has failed. Thread safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <stdexcept>
#include <string>
#include <vector>

namespace dunlin::importing {

/// One thing cannot be imported. The import names it, goes on, and fails at its end.
struct obstacle : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct pass_totals {
  std::uint64_t keys = 0, versions = 0, markers = 0, bytes = 0;  ///< in the source
  std::uint64_t copied = 0, copied_bytes = 0, updated = 0, deleted = 0;
  std::uint64_t vanished = 0;      ///< the source has changed them during the pass
  std::uint64_t conflicts = 0;     ///< with what clients have written in the cluster
  std::uint64_t unequal_keys = 0;  ///< by the listings
};

class report {
public:
  explicit report(std::function<void(const std::string&)> print) : print_{std::move(print)} {}

  void say(const std::string& line) {
    const std::scoped_lock held{guard_};
    print_(line);
  }
  void leave_out(const std::string& what) { count(left_out_, "left out: " + what); }
  void differ(const std::string& what) { count(differences_, "differs: " + what); }
  /// The import must write nothing, because of this.
  void stop(const std::string& why) {
    say("stops the import: " + why);
    must_stop_ = true;
  }
  /// Keeps the first pass over each bucket, because a second one only compares.
  void note_pass(const std::string& bucket, const pass_totals& totals) {
    const std::scoped_lock held{guard_};
    buckets_.try_emplace(bucket, totals);
  }

  /// Read these when no other thread reports.
  bool must_stop() const { return must_stop_; }
  std::uint64_t left_out() const { return left_out_; }
  std::uint64_t differences() const { return differences_; }
  /// Returns the first lines about what is left out or differs.
  const std::vector<std::string>& findings() const { return findings_; }
  const std::map<std::string, pass_totals>& buckets() const { return buckets_; }

private:
  static constexpr std::size_t findings_max = 1000;

  void count(std::uint64_t& counter, const std::string& line) {
    const std::scoped_lock held{guard_};
    ++counter;
    if (findings_.size() < findings_max) findings_.push_back(line);
    print_(line);
  }

  std::function<void(const std::string&)> print_;
  std::mutex guard_;
  std::uint64_t left_out_ = 0, differences_ = 0;
  bool must_stop_ = false;
  std::vector<std::string> findings_;
  std::map<std::string, pass_totals> buckets_;
};

}  // namespace dunlin::importing
