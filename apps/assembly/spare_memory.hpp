/// SPARE MEMORY: the allocator keeps most of what a burst needed for the next one, since memory
/// that comes anew from the kernel costs a large object more than anything else. A node that has
/// little to do gives it back (U1, decision 0005).
#pragma once

#include <chrono>

namespace dunlin::assembly {

class spare_memory {
public:
  /// To be called every minute.
  void look();

private:
  std::chrono::seconds used_{0};
};

/// Limits the freed memory that all threads together keep for their own reuse.
void limit_thread_caches(std::size_t bytes);

}  // namespace dunlin::assembly
