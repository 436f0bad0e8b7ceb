#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/store.hpp"
#include "actors/s3_gateway/verbs.hpp"

#include <utility>

namespace dunlin::s3 {

task<void> put_object(context& c) {
  expect_length(c.request());
  v1::ObjectRecord record;
  auto key = co_await describe_new(c, record);
  auto wanted = write_precondition(c.request());
  body_reader body(c, c.world.options().object_bytes_max);
  record = co_await store_object(c, std::move(record), std::move(key), std::move(wanted), body);
  auto headers = written_headers(c, record);
  headers.push_back({"ETag", "\"" + record.etag() + "\""});
  add_checksum(headers, record.checksum());
  co_await answer(c, 200, std::move(headers), std::string());
}

}  // namespace dunlin::s3
