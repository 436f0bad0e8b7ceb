/// One client that has mounted a file bucket, without a cluster.
#pragma once

#include "tests/trials/files/file_checks.hpp"
#include "tests/trials/files/local_files.hpp"

#include <gmock/gmock.h>

namespace dunlin::testkit {

using namespace files;
using namespace std::chrono_literals;
namespace op = nfs::op;

template <class T>
Error outcome(coro::task<T> work) {
  return at_once(status_of(std::move(work)));
}

class Nfs : public testing::Test {
protected:
  void TearDown() override {
    EXPECT_THAT(check_files(rows_of(store.bucket_rows)), testing::IsEmpty());
  }

  nfs::client mounted(const std::string& name, std::uint64_t boot = 1) {
    auto made = store.new_client(name, boot);
    at_once(made.mount("home"));
    return made;
  }
  std::size_t rows_in(table where) { return rows_of(store.bucket_rows).of(where).size(); }

  local_files store;
  nfs::client one = store.new_client("one");
  nfs::remote_file root = at_once(one.mount("home"));
  nfs::remote_file file = at_once(one.open(root, "file"));
};

}  // namespace dunlin::testkit
