#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "runtime/observe/reached.hpp"

#include <optional>
#include <utility>

namespace dunlin::s3 {

namespace {

/// Parts count from 1 without gaps, whatever numbers their upload gave them. What was put whole is
/// one part.
task<byte_range> range_of_part(context& c, const v1::ObjectRecord& record) {
  const auto number = static_cast<int>(part_number_of(c.where));
  if (find_header(c.request(), "range"))
    throw error("InvalidRequest", "Give either Range or partNumber.");
  if (number > 1 && number > record.parts_size()) throw error("InvalidPartNumber");
  const byte_range whole{0, record.size()};
  if (record.parts().empty()) co_return whole;
  part_cursor parts(c, record);
  for (int i = 0; i < number; ++i)
    co_await parts.advance();
  co_return parts.range();
}

task<void> send_object(context& c, const v1::ObjectRecord& record) {
  auto headers = object_headers(record, c.where);
  switch (judge_read(c.request(), record.etag(), record.modified_ms())) {
    case verdict::failed: throw error("PreconditionFailed");
    case verdict::not_modified:
      headers = unchanged_headers(std::move(headers));
      co_await answer(c, 304, std::move(headers), std::string());
      co_return;
    case verdict::go_on: break;
  }
  auto asked = read_range(c.request(), record.etag(), record.modified_ms(), record.size());
  if (c.where.find("partNumber")) {
    asked = co_await range_of_part(c, record);
    if (!record.parts().empty())
      headers.push_back({"x-amz-mp-parts-count", std::to_string(record.parts_size())});
  }
  const auto range = asked.value_or(byte_range{0, record.size()});
  // Content-Range cannot say an empty part.
  const int status = asked && range.length > 0 ? 206 : 200;
  if (status == 206)
    headers.push_back({"Content-Range", "bytes " + std::to_string(range.offset) + "-" +
                                            std::to_string(range.offset + range.length - 1) + "/" +
                                            std::to_string(record.size())});
  if (c.head_only() || range.length == 0) {
    auto nothing = std::make_shared<const std::string>();
    co_await answer_head(c, status, std::move(headers), range.length, std::move(nothing));
    co_return;
  }
  // The first piece is fetched before the head goes out, so that a reader which fails at once still
  // becomes an error or a second look.
  range_reader bytes(c, record, range);
  auto first = co_await bytes.next(c.world.options().piece_bytes);
  co_await answer_head(c, status, std::move(headers), range.length, std::move(first));
  while (!bytes.done()) {
    auto piece = co_await bytes.next(c.world.options().piece_bytes);
    auto written = co_await c.world.write_body(std::move(piece));
    if (!written) throw error_of(written.error());
  }
}

}  // namespace

// A record from the cache may be as old as the bound: what it makes fail is tried once more with
// what the leader says. And a replaced object's pages are freed after a grace; its successor has
// new ones (decision 18).
task<void> get_object(context& c) {
  bool confirmed = false;
  for (int attempt = 1;; ++attempt) {
    const auto said = co_await resolve_object(c, confirmed);
    std::optional<failure> failed;
    bool gone = false;
    try {
      co_await send_object(c, said.record->object());
    } catch (const unreadable& again) {
      gone = again.why == ec::not_found || again.why == ec::damaged;
      failed = error_of(again.why);
    } catch (const failure& why) {
      failed = why;
    }
    if (!failed) co_return;
    const bool may_differ = gone || !said.confirmed;
    if (c.answered || !may_differ || attempt == 2) throw std::move(*failed);
    DUNLIN_REACHED("gateway.object_resolved_again");
    confirmed = true;
  }
}

}  // namespace dunlin::s3
