#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/store.hpp"
#include "actors/s3_gateway/verbs.hpp"

#include <utility>

namespace dunlin::s3 {

task<void> upload_part(context& c) {
  const auto number = part_number_of(c.where);
  const auto upload_id = read_upload_id(c.where);
  expect_length(c.request());
  body_reader body(c, c.world.options().object_bytes_max);
  auto part = co_await store_part(c, upload_id, number, body);
  part.headers.push_back({"ETag", "\"" + part.record.etag() + "\""});
  if (const auto& sum = part.record.checksum(); part.record.has_checksum())
    part.headers.push_back({checksum_header(sum.algorithm()), checksum_text(sum)});
  co_await answer(c, 200, std::move(part.headers), std::string());
}

}  // namespace dunlin::s3
