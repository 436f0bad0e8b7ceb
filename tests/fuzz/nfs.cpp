// The input is a count of operations in one byte, and then the operations. They run in a session,
// with a directory as the saved file and an open file as the current one. The input is also served
// as a whole RPC call.
#include "tests/fuzz/targets.hpp"
#include "tests/trials/files/local_files.hpp"

namespace dunlin::fuzz {

bool fuzz_nfs(std::string_view input) {
  using testkit::at_once;
  if (input.empty()) return false;
  testkit::local_files store;
  DUNLIN_ASSERT(store.serve(std::string(input)).size() % 4 == 0);
  DUNLIN_ASSERT(nfs::bytes_to_read(input) <= 8 * nfs::io_bytes_max);
  auto client = store.new_client("fuzzer");
  auto what = nfs::on(at_once(client.mount("home")));
  what.add(nfs::op::savefh);
  what.add(nfs::op::open).u32(0).u32(3).u32(0).u64(0).opaque("owner");
  what.out.flag(true).u32(nfs::unchecked).u32(0).u32(0).u32(nfs::claim_name).opaque("file");
  what.operations += static_cast<unsigned char>(input.front());
  what.out.fixed(input.substr(1));
  const auto status = at_once(testkit::status_of(client.call(what)));
  DUNLIN_ASSERT(files::Error_IsValid(status) && !files::is_internal(status));
  DUNLIN_ASSERT(status != files::ERR_IO && store.now.count() == 1);  // nothing had to be retried
  return status == files::OK;
}

}  // namespace dunlin::fuzz
