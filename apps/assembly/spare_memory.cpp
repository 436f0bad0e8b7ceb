#include "apps/assembly/spare_memory.hpp"

#include <gperftools/malloc_extension_c.h>

#include <ctime>

// Only the program has tcmalloc, and not where a sanitizer takes its place.
#pragma weak MallocExtension_ReleaseFreeMemory
#pragma weak MallocExtension_SetNumericProperty

namespace dunlin::assembly {

void spare_memory::look() {
  constexpr std::chrono::seconds idle{6};  // a tenth of a processor
  const std::chrono::seconds used{std::clock() / CLOCKS_PER_SEC};
  if (used - used_ < idle && MallocExtension_ReleaseFreeMemory != nullptr)
    MallocExtension_ReleaseFreeMemory();
  used_ = used;
}

void limit_thread_caches(std::size_t bytes) {
  if (MallocExtension_SetNumericProperty != nullptr)
    MallocExtension_SetNumericProperty("tcmalloc.max_total_thread_cache_bytes", bytes);
}

}  // namespace dunlin::assembly
