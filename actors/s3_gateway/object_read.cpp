#include "actors/s3_gateway/object_read.hpp"

#include "actors/s3_gateway/object_write.hpp"
#include "messages/cache_types.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::uint32_t parts_a_query = 200;

failure no_such_key(const context& c) {
  auto missing = error("NoSuchKey");
  missing.details.emplace_back("Key", c.where.key);
  return missing;
}

}  // namespace

task<cache_answer> resolve_object(context& c, bool confirmed) {
  auto item = object_item(c, c.where.key);
  auto said = co_await c.world.look_up(cached::object, std::move(item), confirmed);
  if (said && !said->record && !said->confirmed) {
    item = object_item(c, c.where.key);
    said = co_await c.world.look_up(cached::object, std::move(item), true);
  }
  // Its bucket is being deleted, or was; to a reader it is gone.
  if (!said && said.error() == ec::not_found) throw error("NoSuchBucket");
  if (!said) throw error_of(said.error());
  if (!said->record) throw no_such_key(c);
  co_return std::move(*said);
}

task<void> part_cursor::fetch_rows() {
  v1::PartitionQuery query;
  auto& list = *query.mutable_list_parts();
  list.set_bucket_id(c_.bucket.id());
  list.set_key(c_.where.key);
  list.set_upload_id(record_.upload_id());
  list.set_after(part_.number());
  list.set_items_max(parts_a_query);
  auto route = to_bucket(c_.bucket.id());
  rows_ = co_await ask(c_, std::move(route), std::move(query));
  next_row_ = 0;
  if (rows_.status() == v1::CommandReply::NO_SUCH_UPLOAD) throw unreadable{ec::not_found};
  expect_ok(rows_.status());
  if (rows_.parts().empty()) throw unreadable{ec::damaged};
}

task<void> part_cursor::advance() {
  do {
    if (next_row_ == rows_.parts_size()) co_await fetch_rows();
    part_ = std::move(*rows_.mutable_parts(next_row_++));
  } while (!std::binary_search(record_.parts().begin(), record_.parts().end(), part_.number()));
  end_ += part_.size();
}

task<void> range_reader::open() {
  const auto* layout = &record_.layout();
  auto within = left_;
  // Of very many parts the record names only the numbers.
  if (!record_.parts().empty() && layout->runs().empty()) {
    while (parts_.end() <= left_.offset)
      co_await parts_.advance();
    layout = &parts_.layout();
    within.offset -= parts_.range().offset;
    within.length = std::min(left_.length, parts_.end() - left_.offset);
  }
  auto opened = co_await c_.world.open_read(*layout, within.offset, within.length);
  if (!opened) throw unreadable{opened.error()};
  open_bytes_ = within.length;
}

task<buffer> range_reader::next(std::size_t size) {
  if (open_bytes_ == 0) co_await open();
  const auto wanted = std::min<std::uint64_t>(size, open_bytes_);
  auto piece = co_await c_.world.next(wanted);
  if (!piece) throw unreadable{piece.error()};
  const auto got = *piece ? (*piece)->size() : 0;
  // A layout that is shorter than its record would end the bytes early.
  if (got == 0 || got > open_bytes_) throw unreadable{ec::damaged};
  open_bytes_ -= got;
  left_.offset += got;
  left_.length -= got;
  co_return std::move(*piece);
}

}  // namespace dunlin::s3
