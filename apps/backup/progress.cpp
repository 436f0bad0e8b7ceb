#include "apps/backup/progress.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::backup {

std::string time_left(std::chrono::duration<double> time) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(time).count();
  const auto minutes = (seconds + 59) / 60;
  if (seconds < 120) return fmt::format("about {} s left", seconds);
  if (minutes < 120) return fmt::format("about {} min left", minutes);
  return fmt::format("about {} h {} min left", minutes / 60, minutes % 60);
}

/// A version counts as 64 KiB besides its bytes, so that many empty objects also make progress.
double progress::work::cost() const {
  return static_cast<double>(versions) * 65'536 + static_cast<double>(bytes);
}

void progress::expect(std::uint64_t versions, std::uint64_t bytes) {
  const std::scoped_lock held{guard_};
  total_ = {total_.versions + versions, total_.bytes + bytes};
  began_ = shown_ = now_();
}

void progress::advance(std::uint64_t versions, std::uint64_t bytes) {
  const std::scoped_lock held{guard_};
  done_ = {std::min(done_.versions + versions, total_.versions),
           std::min(done_.bytes + bytes, total_.bytes)};
  const auto now = now_();
  if (now - shown_ < interval_ || done_.cost() == 0) return;
  shown_ = now;
  const auto part = done_.cost() / total_.cost();
  show_(fmt::format("{} %: {} of {} versions, {} of {} MiB, {}", static_cast<int>(100 * part),
                    done_.versions, total_.versions, done_.bytes >> 20U, total_.bytes >> 20U,
                    time_left((now - began_) * (1 - part) / part)));
}

}  // namespace dunlin::backup
