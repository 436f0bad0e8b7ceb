/// PAGE HEAT: which pages were read lately, and which of them often. Bounded; any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace dunlin::extents {

class page_heat {
public:
  void note(const std::string& page) {
    const std::scoped_lock held{guard_};
    while (reads_.size() >= pages_max)
      halve();
    auto& reads = reads_[page];
    if (reads < reads_max && ++reads == hot_reads && hot_.size() < pages_max) hot_.push_back(page);
  }

  /// To be called every few minutes: a page that is not read any more is forgotten after some
  /// calls.
  void cool() {
    const std::scoped_lock held{guard_};
    halve();
    std::erase_if(hot_, [&](const auto& page) { return !reads_.contains(page); });
  }

  bool is_warm(const std::string& page) const {
    const std::scoped_lock held{guard_};
    return reads_.contains(page);
  }

  bool has_hot() const {
    const std::scoped_lock held{guard_};
    return !hot_.empty();
  }

  /// Takes a page that has become hot and passes the test. Empty: there is none.
  template <class Test>
  std::string take_hot(Test passes) {
    const std::scoped_lock held{guard_};
    const auto found = std::ranges::find_if(hot_, passes);
    if (found == hot_.end()) return {};
    std::swap(*found, hot_.back());
    auto page = std::move(hot_.back());
    hot_.pop_back();
    return page;
  }

private:
  static constexpr std::size_t pages_max = 16'384;
  /// Uploads are often read once to check them, and once by a backup.
  static constexpr std::uint8_t hot_reads = 4;
  static constexpr std::uint8_t reads_max = 64;

  void halve() {
    for (auto& [page, reads] : reads_)
      reads /= 2;
    std::erase_if(reads_, [](const auto& one) { return one.second == 0; });
  }

  mutable std::mutex guard_;
  std::map<std::string, std::uint8_t> reads_;
  std::vector<std::string> hot_;
};

}  // namespace dunlin::extents
