/// ROW MEMORY: the memory that all buffered stores of a node share (docs/decisions/0092).
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace dunlin {

/// A part of the node's memory. Thread safe.
class memory_pool {
public:
  explicit memory_pool(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  std::uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  std::uint64_t bytes_max() const { return bytes_max_; }
  bool is_full() const { return bytes() >= bytes_max_; }

  /// What one store holds of a pool.
  class share {
  public:
    explicit share(memory_pool& pool) : pool_(pool) {}
    ~share() { replace(bytes_, 0); }
    share(const share&) = delete;
    share& operator=(const share&) = delete;

    std::uint64_t bytes() const { return bytes_; }
    void replace(std::uint64_t former_bytes, std::uint64_t new_bytes) {
      if (former_bytes == new_bytes) return;
      bytes_ += new_bytes - former_bytes;
      pool_.bytes_.fetch_add(new_bytes - former_bytes, std::memory_order_relaxed);
    }

  private:
    memory_pool& pool_;
    std::uint64_t bytes_ = 0;
  };

private:
  std::uint64_t bytes_max_;
  std::atomic<std::uint64_t> bytes_ = 0;
};

/// The two pools are separate, so that readers never force a writer to write its rows early.
struct row_memory {
  /// Changed rows need room on the disk later, which `changed_bytes_max` bounds.
  explicit row_memory(std::uint64_t bytes = 32U << 20U,
                      std::uint64_t changed_bytes_max = UINT64_MAX)
      : changed(std::min(bytes / 2, changed_bytes_max)), cached(bytes / 2) {}

  memory_pool changed;  ///< rows that are not written yet
  memory_pool cached;   ///< copies of written rows, and ranges that are known to have no others
};

}  // namespace dunlin
