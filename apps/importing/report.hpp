/// REPORT: what an import tells its operator, and whether it has failed. Thread safe.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <stdexcept>
#include <string>

namespace dunlin::importing {

/// One thing cannot be imported. The import names it, goes on, and fails at its end.
struct obstacle : std::runtime_error {
  using std::runtime_error::runtime_error;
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

  /// Read these two when no other thread reports.
  std::uint64_t left_out() const { return left_out_; }
  std::uint64_t differences() const { return differences_; }

private:
  void count(std::uint64_t& counter, const std::string& line) {
    const std::scoped_lock held{guard_};
    ++counter;
    print_(line);
  }

  std::function<void(const std::string&)> print_;
  std::mutex guard_;
  std::uint64_t left_out_ = 0, differences_ = 0;
};

}  // namespace dunlin::importing
