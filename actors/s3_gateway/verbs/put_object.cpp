#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/store.hpp"
#include "actors/s3_gateway/verbs.hpp"

#include <utility>

namespace dunlin::s3 {

task<void> put_object(context& c) {
  expect_length(c.request());
  v1::ObjectRecord record;
  read_metadata(c.request(), *record.mutable_content_headers(), *record.mutable_user_metadata());
  auto wanted = write_precondition(c.request());
  body_reader body(c, c.world.options().object_bytes_max);
  const auto reply = co_await store_object(c, std::move(record), std::move(wanted), body);
  expect_ok(reply.status());
  std::vector<http::header> headers;
  headers.push_back({"ETag", "\"" + body.etag() + "\""});
  if (auto proven = body.checksum().header()) headers.push_back(std::move(*proven));
  co_await answer(c, 200, std::move(headers), std::string());
}

}  // namespace dunlin::s3
