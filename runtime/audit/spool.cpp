#include "runtime/audit/spool.hpp"

#include "runtime/audit/json_line.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace dunlin::audit {

/// A read tries the small size first. The large one holds any line.
static constexpr std::uint64_t chunk_sizes[]{128U << 10U, line_bytes_max};

std::string spool::path_of(std::uint64_t start) const {
  return fmt::format("{}/{:019}.log", folder_, start);
}

std::uint64_t spool::file_bytes_max() const {
  return std::min<std::uint64_t>(bytes_max_ / 8, 64U << 20U);
}

result<std::string> spool::read(std::uint64_t start, std::uint64_t offset, std::uint64_t size) {
  const auto opened = storage_.open(path_of(start), disk::mode::read);
  if (!opened && opened.error() != ec::not_found) return opened.error();
  auto bytes = opened ? (*opened)->pread(offset, size) : result<std::string>(std::string());
  // What somebody has deleted or cut off reads as a damaged line.
  if (bytes) bytes->resize(size);
  return bytes;
}

result<void> spool::open(std::uint64_t least_end) {
  files_.clear();
  const auto names = storage_.list(folder_);
  if (!names && names.error() != ec::not_found) return names.error();
  for (const auto& name : names ? *names : std::vector<std::string>()) {
    std::int64_t start = -1;
    std::from_chars(name.data(), name.data() + name.size(), start);
    if (start < 0 || path_of(static_cast<std::uint64_t>(start)) != folder_ + '/' + name) continue;
    const auto opened = storage_.open(folder_ + '/' + name, disk::mode::read);
    const auto size = opened ? (*opened)->size() : result<std::uint64_t>(opened.error());
    if (!size) return size.error();
    if (!files_.empty()) {
      auto& previous = *files_.rbegin();
      previous.second = std::min(previous.second, start - previous.first);
    }
    files_[static_cast<std::uint64_t>(start)] = *size;
  }
  if (auto done = cut_torn_line(); !done) return done;
  bytes_ = 0;
  end_ = least_end;
  for (const auto& [start, size] : files_) {
    bytes_ += size;
    end_ = std::max(end_, start + size);
  }
  return {};
}

result<void> spool::cut_torn_line() {
  if (files_.empty()) return {};
  auto& [start, size] = *files_.rbegin();
  auto whole = size;
  for (auto found = false; whole > 0 && !found;) {
    const auto offset = whole - std::min(whole, chunk_sizes[0]);
    const auto tail = read(start, offset, whole - offset);
    if (!tail) return tail.error();
    whole = offset + (tail->rfind('\n') + 1);
    found = whole > offset;
  }
  if (std::exchange(size, whole) == whole) return {};
  const auto opened = storage_.open(path_of(start), disk::mode::read_write);
  return opened ? (*opened)->truncate(whole) : opened.error();
}

result<void> spool::open_last_file() {
  const auto goes_on = !files_.empty() && files_.rbegin()->second < file_bytes_max() &&
                       files_.rbegin()->first + files_.rbegin()->second == end_;
  if (goes_on && last_) return {};
  if (auto done = sync(); !done) return done;
  last_.reset();
  if (auto done = storage_.make_folder(folder_); !done) return done;
  const auto start = goes_on ? files_.rbegin()->first : end_;
  auto opened = storage_.open(path_of(start), disk::mode::create);
  if (!opened) return opened.error();
  if (auto done = storage_.sync_folder(folder_); !done) return done;
  files_.try_emplace(start, 0);
  last_ = std::move(*opened);
  return {};
}

result<void> spool::append(std::string& lines) {
  while (!lines.empty()) {
    if (auto done = open_last_file(); !done) return done;
    auto& size = files_.rbegin()->second;
    const auto taken = std::min(lines.find('\n', file_bytes_max() - size), lines.size() - 1) + 1;
    if (auto done = last_->pwrite(size, std::string_view(lines).substr(0, taken)); !done) {
      last_.reset();
      return done;
    }
    size += taken;
    bytes_ += taken;
    end_ += taken;
    is_synced_ = false;
    lines.erase(0, taken);
  }
  return {};
}

result<void> spool::sync() {
  if (!last_ || is_synced_) return {};
  auto done = last_->sync();
  is_synced_ = done.has_value();
  if (!done) last_.reset();
  return done;
}

std::uint64_t spool::trim(std::uint64_t needed) {
  std::uint64_t lost = 0;
  while (bytes_ > bytes_max_ && files_.size() > 1) {
    const auto [start, size] = *files_.begin();
    std::uint64_t lines = 0;
    if (const auto from = std::max(needed, start); from < start + size) {
      const auto rest = read(start, from - start, start + size - from);
      lines = std::max<std::ptrdiff_t>(rest ? std::ranges::count(*rest, '\n') : 0, 1);
    }
    if (const auto done = storage_.remove(path_of(start)); !done && done.error() != ec::not_found)
      break;
    lost += lines;
    bytes_ -= size;
    files_.erase(start);
  }
  return lost;
}

result<spool::chunk> spool::read_from(std::uint64_t position) {
  auto file = files_.upper_bound(position);
  if (file != files_.begin()) --file;
  while (file != files_.end() && std::max(position, file->first) >= file->first + file->second)
    ++file;
  if (file == files_.end()) return chunk{end_, {}};
  chunk found{std::max(position, file->first), {}};
  const auto offset = found.begin - file->first;
  for (const auto size : chunk_sizes) {
    auto bytes = read(file->first, offset, std::min(size, file->second - offset));
    if (!bytes) return bytes.error();
    found.lines = std::move(*bytes);
    if (const auto last = found.lines.rfind('\n'); last != std::string::npos) {
      found.lines.resize(last + 1);
      break;
    }
  }
  return found;
}

result<spool::chunk> spool::read_before(std::uint64_t position) {
  auto file = std::make_reverse_iterator(files_.lower_bound(position));
  while (file != files_.rend() && file->second == 0)
    ++file;
  if (file == files_.rend()) return chunk{};
  const auto end = std::min(position - file->first, file->second);
  chunk found;
  for (const auto size : chunk_sizes) {
    const auto offset = end - std::min(size, end);
    auto bytes = read(file->first, offset, end - offset);
    if (!bytes) return bytes.error();
    found = {file->first + offset, std::move(*bytes)};
    if (offset == 0) break;
    if (const auto first = found.lines.find('\n'); first < found.lines.size() - 1) {
      found.lines.erase(0, first + 1);
      found.begin += first + 1;
      break;
    }
  }
  return found;
}

}  // namespace dunlin::audit
