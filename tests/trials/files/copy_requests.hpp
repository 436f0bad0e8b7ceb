/// The NFS requests that copy inside the server. The client must speak NFSv4.2.
#pragma once

#include "runtime/nfs/client.hpp"

namespace dunlin::testkit {

struct copied_range {
  std::uint64_t source_offset = 0, offset = 0;
  std::uint64_t length = 0;  ///< 0: up to the end of the source
};

/// `operation` is op::clone or op::copy.
inline nfs::request copying(std::uint32_t operation, const nfs::remote_file& from,
                            const nfs::remote_file& to, copied_range range = {}) {
  auto what = nfs::on(from);
  what.add(nfs::op::savefh);
  what.add(nfs::op::putfh).opaque(to.handle);
  what.add(operation).fixed(from.state).fixed(to.state);
  what.out.u64(range.source_offset).u64(range.offset).u64(range.length);
  if (operation == nfs::op::copy) what.out.flag(true).flag(true).u32(0);
  return what;
}

}  // namespace dunlin::testkit
