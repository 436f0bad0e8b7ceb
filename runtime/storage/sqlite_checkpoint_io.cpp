#include "runtime/storage/sqlite_checkpoint_io.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

namespace {

constexpr std::size_t ahead_bytes_min = 16U << 10U, checkpoint_io_bytes_max = 256U << 10U;

}  // namespace

// Pages that were changed again lie in later commits, and interrupt a run without ending it.
result<std::size_t> sqlite_checkpoint_io::read_log(file& log, std::uint64_t offset,
                                                   std::span<char> target) {
  const auto end = offset + target.size(), ahead_end = ahead_start_ + ahead_.size();
  if (offset < ahead_start_ || end > ahead_end) {
    const auto goes_on = offset >= ahead_start_ && offset <= ahead_end;
    if (std::exchange(read_end_, end) != offset && !goes_on)
      return log.pread(offset, target.data(), target.size());
    const auto size =
        std::clamp(goes_on ? 2 * ahead_.size() : 0, ahead_bytes_min, checkpoint_io_bytes_max);
    auto read = log.pread(offset, std::max(size, target.size()));
    if (!read) return read.error();
    ahead_ = std::move(*read);
    ahead_start_ = offset;
  }
  return ahead_.copy(target.data(), target.size(), offset - ahead_start_);
}

result<void> sqlite_checkpoint_io::write(std::uint64_t offset, std::string_view page) {
  if (offset != gathered_start_ + gathered_.size() || gathered_.size() >= checkpoint_io_bytes_max)
    if (auto flushed = flush(); !flushed) return flushed;
  if (gathered_.empty()) gathered_start_ = offset;
  gathered_ += page;
  return {};
}

result<void> sqlite_checkpoint_io::flush() {
  if (gathered_.empty()) return {};
  auto written = database_.pwrite(gathered_start_, gathered_);
  gathered_.clear();
  return written;
}

}  // namespace dunlin
