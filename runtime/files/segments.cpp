#include "runtime/files/segments.hpp"

#include "runtime/disk/crc32c.hpp"
#include "runtime/rpc/xdr.hpp"

namespace dunlin::files {

/// A gap before the position becomes zeros.
static void overwrite(std::string& all, std::size_t position, std::string_view bytes) {
  if (all.size() < position) all.resize(position);
  all.replace(position, bytes.size(), bytes);
}

static void describe_read(cluster_client& cluster, const Map& map, std::uint64_t offset) {
  cluster.read_hint.set_stream(map.stream());
  cluster.read_hint.set_position(offset);
  cluster.read_hint.set_size(map.size());
}

static task<buffer> next_bytes_of(cluster_client& cluster, std::size_t bytes_max) {
  auto reading = answered(cluster.next(bytes_max));
  auto bytes = co_await reading;
  if (!bytes || bytes->empty()) throw unanswered{ec::damaged};
  co_return bytes;
}

static task<void> read_piece(cluster_client& cluster, const Map::Piece& piece, std::uint64_t offset,
                             std::uint64_t length, std::string& into, std::size_t position) {
  if (piece.has_body()) {
    const std::string_view body = piece.body().bytes();
    if (offset + length > body.size() || crc32c(body) != piece.body().crc32c())
      throw unanswered{ec::damaged};
    co_return overwrite(into, position, body.substr(offset, length));
  }
  auto opening = answered(cluster.open_read(piece.pages(), offset, length));
  co_await opening;
  for (const auto end = position + length; position < end;) {
    const auto bytes = co_await next_bytes_of(cluster, end - position);
    overwrite(into, position, *bytes);
    position += bytes->size();
  }
}

NewSegment small_segment(std::string_view bytes) {
  NewSegment segment;
  segment.mutable_body()->set_bytes(std::string(bytes));
  segment.mutable_body()->set_crc32c(crc32c(bytes));
  return segment;
}

task<NewSegment> begin_segment(cluster_client& cluster, const std::string& bucket_id,
                               std::uint32_t shard, std::uint64_t random) {
  NewSegment segment;
  segment.set_id(random | paged_bit);
  auto opening = answered(cluster.open_write(owner_of_row(
      segment_table, bucket_id, shard_key(shard), rpc::writer().u64(segment.id()).bytes)));
  co_await opening;
  co_return segment;
}

task<void> finish_segment(cluster_client& cluster, NewSegment& segment) {
  auto finishing = answered(cluster.finish_write());
  auto pages = co_await finishing;
  *segment.mutable_pages() = std::move(pages);
}

task<NewSegment> paged_segment(cluster_client& cluster, const std::string& bucket_id,
                               std::uint32_t shard, std::uint64_t random, buffer bytes) {
  auto segment = co_await begin_segment(cluster, bucket_id, shard, random);
  auto writing = answered(cluster.write(std::move(bytes)));
  co_await writing;
  co_await finish_segment(cluster, segment);
  co_return segment;
}

task<void> read_mapped(cluster_client& cluster, const Map& map, std::uint64_t offset,
                       std::uint64_t length, std::string& into) {
  const auto start = into.size();
  into.reserve(start + length + 4);  // with room for XDR's padding
  for (const auto& piece : map.pieces()) {
    const auto begin = std::max(offset, piece.offset());
    const auto end = std::min(offset + length, piece.offset() + piece.length());
    describe_read(cluster, map, begin);
    if (begin < end)
      co_await read_piece(cluster, piece, piece.segment_offset() + begin - piece.offset(),
                          end - begin, into, start + begin - offset);
  }
  into.resize(start + length);
}

task<buffer> read_shared(cluster_client& cluster, const Map& map, std::uint64_t offset,
                         std::uint64_t length) {
  const auto& top = map.pieces().empty() ? Map::Piece::default_instance() : *map.pieces().rbegin();
  const auto joined = std::make_shared<std::string>();
  if (!top.has_body() && top.offset() <= offset && offset + length <= top.offset() + top.length()) {
    describe_read(cluster, map, offset);
    auto opening = answered(
        cluster.open_read(top.pages(), top.segment_offset() + offset - top.offset(), length));
    co_await opening;
    while (joined->size() < length) {
      auto bytes = co_await next_bytes_of(cluster, length - joined->size());
      if (bytes->size() == length) co_return bytes;
      *joined += *bytes;
    }
  } else {
    co_await read_mapped(cluster, map, offset, length, *joined);
  }
  co_return joined;
}

}  // namespace dunlin::files
