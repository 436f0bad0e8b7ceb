#include "runtime/client/suspects.hpp"

#include <utility>

namespace dunlin::cluster_io {

/// Returns false if some have found no room.
template <class Sign>
static bool add_signs(std::set<Sign>& to, const std::set<Sign>& more, std::size_t size_max) {
  for (const auto& one : more) {
    if (to.size() >= size_max && !to.contains(one)) return false;
    to.insert(one);
  }
  return true;
}

void suspect_board::add(const signs& more, bool wakes) {
  const std::lock_guard lock(guard_);
  // A failed read must not wait behind a sign that was put back.
  const auto is_first = more.reads.empty() ? waiting_.empty() : waiting_.reads.empty();
  if (!add_signs(waiting_.reads, more.reads, reads_max) || more.needs_scrub)
    waiting_.needs_scrub = true;
  if (!add_signs(waiting_.pages, more.pages, pages_max) || more.has_more_pages)
    waiting_.has_more_pages = true;
  if (more.has_lost_pages) waiting_.has_lost_pages = true;
  if (wakes && is_first && wake_) wake_();
}

void suspect_board::report(suspect read) { add({.reads = {std::move(read)}}, true); }
void suspect_board::report_lost_disk() { add({.needs_scrub = true}, true); }
void suspect_board::put_back(const signs& unused) { add(unused, false); }

void suspect_board::report_lost_page(const std::string& page, bool is_damaged) {
  signs met{.needs_scrub = true, .has_lost_pages = true};
  if (is_damaged) met.pages.insert(page);
  add(met, true);
}

void suspect_board::listen(std::function<void()> wake) {
  const std::lock_guard lock(guard_);
  wake_ = std::move(wake);
  if (wake_ && !waiting_.empty()) wake_();
}

suspect_board::signs suspect_board::take() {
  const std::lock_guard lock(guard_);
  return std::exchange(waiting_, {});
}

}  // namespace dunlin::cluster_io
