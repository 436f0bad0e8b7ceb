// The build preloads this into GCC, which maps about 1 GiB for a unit in small pieces. Where Linux
// gives huge pages only on request, asking for them makes GCC a tenth faster.
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" void* mmap(void* addr, size_t len, int prot, int flags, int fd, off_t offset) noexcept {
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  auto* mapped = reinterpret_cast<void*>(syscall(SYS_mmap, addr, len, prot, flags, fd, offset));
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0) madvise(mapped, len, MADV_HUGEPAGE);
  return mapped;
}
