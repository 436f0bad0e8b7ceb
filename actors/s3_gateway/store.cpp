#include "actors/s3_gateway/store.hpp"

#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/object_write.hpp"
#include "actors/s3_gateway/planted_bugs.hpp"
#include "runtime/observe/planted.hpp"

#include <utility>

namespace dunlin::s3 {

task<v1::Layout> store(context& c, v1::Item item, byte_source& body) {
  auto piece = co_await body.next();
  if (piece.empty()) co_return v1::Layout();
  auto opened = co_await c.world.open_write(std::move(item));
  if (!opened) throw error_of(opened.error());
  while (!piece.empty()) {
    auto bytes = std::make_shared<const std::string>(std::move(piece));
    auto written = co_await c.world.write(std::move(bytes));
    if (!written) throw error_of(written.error());
    piece = co_await body.next();
  }
  auto layout = co_await c.world.finish_write();
  if (!layout) throw error_of(layout.error());
  co_return std::move(*layout);
}

task<v1::CommandReply> store_object(context& c, v1::ObjectRecord record, v1::Precondition wanted,
                                    byte_source& body) {
  v1::Item item;
  item.set_bucket_id(c.bucket.id());
  item.set_key(c.where.key);
  auto layout = co_await store(c, std::move(item), body);
  *record.mutable_layout() = std::move(layout);
  record.set_size(body.length());
  record.set_etag(body.etag());
  record.set_owner(c.bucket.owner());

  v1::Command command;
  auto& put = *command.mutable_put_object();
  put.set_bucket_id(c.bucket.id());
  put.set_key(c.where.key);
  *put.mutable_record() = std::move(record);
  if (!empty(wanted)) *put.mutable_precondition() = std::move(wanted);
  if (planted(bug::condition_checked_early)) co_await judge_condition_by_a_read(c, put);
  auto key = c.where.key;
  auto reply = co_await execute_on_object(c, std::move(key), std::move(command));
  co_return reply;
}

task<void> store_part(context& c, std::string upload_id, std::uint32_t number, byte_source& body) {
  // Before gigabytes are taken in for nothing; the command decides.
  const auto upload = co_await ask_upload(c, upload_id);
  expect_ok(upload.status());
  v1::Item item;
  item.set_bucket_id(c.bucket.id());
  item.set_key(c.where.key);
  item.set_upload_id(upload_id);
  auto layout = co_await store(c, std::move(item), body);

  v1::Command command;
  auto& put = *command.mutable_put_part();
  put.set_bucket_id(c.bucket.id());
  put.set_key(c.where.key);
  put.set_upload_id(upload_id);
  auto& record = *put.mutable_record();
  record.set_number(number);
  record.set_size(body.length());
  record.set_etag(body.etag());
  *record.mutable_layout() = std::move(layout);
  auto route = to_bucket(c.bucket.id());
  auto reply = co_await execute(c, std::move(route), std::move(command));
  expect_ok(reply.status());
}

}  // namespace dunlin::s3
