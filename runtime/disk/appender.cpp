#include "runtime/disk/appender.hpp"

#include <sys/mman.h>
#include <boost/align/is_aligned.hpp>

#include <algorithm>
#include <utility>

namespace dunlin {

namespace {

/// Only the part that the thread has used takes memory.
std::span<char> gathering_buffer() {
  constexpr std::size_t huge_page_bytes = 2U << 20U;
  struct mapping {
    std::size_t size = appender::write_bytes_max + huge_page_bytes;
    void* start = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    mapping() {
      DUNLIN_ASSERT(start != MAP_FAILED);
      (void)::madvise(start, size, MADV_HUGEPAGE);
    }
    mapping(const mapping&) = delete;
    mapping& operator=(const mapping&) = delete;
    ~mapping() { ::munmap(start, size); }
  };
  thread_local const mapping own;
  auto* start = own.start;
  auto size = own.size;
  return {static_cast<char*>(std::align(huge_page_bytes, appender::write_bytes_max, start, size)),
          appender::write_bytes_max};
}

}  // namespace

appender::appender(disk& storage, const std::string& name, file& buffered, std::uint64_t size_max)
    : buffered_(buffered), size_max_(size_max) {
  if (auto opened = storage.open(name, disk::mode::direct)) direct_ = std::move(*opened);
}

result<void> appender::write(std::uint64_t offset, std::span<const std::string_view> pieces,
                             path wanted) {
  DUNLIN_ASSERT(offset % block_bytes == 0);
  if (pieces.size() == 1)
    if (const auto only = pieces.front(); only.size() <= ungathered_bytes_max &&
                                          only.size() % block_bytes == 0 &&
                                          boost::alignment::is_aligned(only.data(), block_bytes))
      return write_blocks(offset, only.substr(0, size_max_ - offset), wanted);
  const auto buffer = gathering_buffer();
  std::size_t used = 0;
  for (auto rest : pieces)
    while (!rest.empty()) {
      if (used == buffer.size()) {
        if (auto done = write_blocks(offset, {buffer.data(), used}, wanted); !done) return done;
        offset += std::exchange(used, 0);
      }
      const auto copied = rest.copy(buffer.subspan(used).data(), buffer.size() - used);
      rest.remove_prefix(copied);
      used += copied;
    }
  const auto size = std::min<std::uint64_t>((used + block_bytes - 1) / block_bytes * block_bytes,
                                            size_max_ - offset);
  std::ranges::fill(buffer.subspan(used, size - used), '\0');
  return write_blocks(offset, {buffer.data(), size}, wanted);
}

// Some file systems open a file for direct writes, but want larger blocks.
result<void> appender::write_blocks(std::uint64_t offset, std::string_view blocks, path wanted) {
  if (wanted == path::direct && direct_) {
    auto done = direct_->pwrite(offset, blocks);
    if (done || done.error() != ec::invalid_argument) return done;
    direct_.reset();
  }
  return buffered_.pwrite(offset, blocks);
}

}  // namespace dunlin
