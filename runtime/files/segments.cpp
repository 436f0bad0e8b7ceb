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

static task<void> read_piece(keyring& keys, const Map::Piece& piece, std::uint64_t offset,
                             std::uint64_t length, std::string& into, std::size_t position) {
  std::string secret;
  if (piece.has_cipher()) secret = co_await keys.unwrap(piece.cipher());
  const auto take = [&](std::string_view stored) {
    if (secret.empty()) {
      overwrite(into, position, stored);
    } else {
      std::string plain(stored);
      apply_cipher(secret, piece.cipher(), offset, plain);
      overwrite(into, position, plain);
    }
  };
  if (piece.has_body()) {
    const std::string_view body = piece.body().bytes();
    if (offset + length > body.size() || crc32c(body) != piece.body().crc32c())
      throw unanswered{ec::damaged};
    co_return take(body.substr(offset, length));
  }
  auto opening = answered(keys.cluster.open_read(piece.pages(), offset, length));
  co_await opening;
  for (const auto end = position + length; position < end;) {
    const auto bytes = co_await next_bytes_of(keys.cluster, end - position);
    take(*bytes);
    position += bytes->size();
    offset += bytes->size();
  }
}

NewSegment small_segment(std::string_view bytes, segment_key key) {
  NewSegment segment;
  auto& body = *segment.mutable_body();
  body.set_bytes(key.encrypt(std::string(bytes)));
  body.set_crc32c(crc32c(body.bytes()));
  if (key) *segment.mutable_cipher() = key.cipher();
  return segment;
}

task<void> segment_writer::begin(const std::string& bucket_id, std::uint32_t shard,
                                 std::uint64_t random) {
  segment_.set_id(random | paged_bit);
  if (key_) *segment_.mutable_cipher() = key_.cipher();
  return answered(cluster_.open_write(owner_of_row(segment_table, bucket_id, shard_key(shard),
                                                   rpc::writer().u64(segment_.id()).bytes)));
}

task<void> segment_writer::write(std::string bytes) {
  return answered(
      cluster_.write(std::make_shared<const std::string>(key_.encrypt(std::move(bytes)))));
}

task<void> segment_writer::write_shared(buffer bytes) {
  return encrypts() ? write(*bytes) : answered(cluster_.write(std::move(bytes)));
}

task<NewSegment> segment_writer::finish() {
  auto finishing = answered(cluster_.finish_write());
  auto pages = co_await finishing;
  *segment_.mutable_pages() = std::move(pages);
  co_return std::move(segment_);
}

task<NewSegment> paged_segment(keyring& keys, std::uint32_t shard, std::uint64_t random,
                               std::string bytes) {
  auto key = co_await keys.new_segment_key();
  segment_writer writer(keys.cluster, std::move(key));
  co_await writer.begin(keys.bucket_id, shard, random);
  auto writing = writer.write(std::move(bytes));
  co_await writing;
  auto segment = co_await writer.finish();
  co_return segment;
}

task<void> read_mapped(keyring& keys, const Map& map, std::uint64_t offset, std::uint64_t length,
                       std::string& into) {
  const auto start = into.size();
  into.reserve(start + length + 4);  // with room for XDR's padding
  for (const auto& piece : map.pieces()) {
    const auto begin = std::max(offset, piece.offset());
    const auto end = std::min(offset + length, piece.offset() + piece.length());
    describe_read(keys.cluster, map, begin);
    if (begin < end)
      co_await read_piece(keys, piece, piece.segment_offset() + begin - piece.offset(), end - begin,
                          into, start + begin - offset);
  }
  into.resize(start + length);
}

task<buffer> read_shared(keyring& keys, const Map& map, std::uint64_t offset,
                         std::uint64_t length) {
  auto& cluster = keys.cluster;
  const auto& top = map.pieces().empty() ? Map::Piece::default_instance() : *map.pieces().rbegin();
  const auto joined = std::make_shared<std::string>();
  if (!top.has_body() && !top.has_cipher() && top.offset() <= offset &&
      offset + length <= top.offset() + top.length()) {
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
    co_await read_mapped(keys, map, offset, length, *joined);
  }
  co_return joined;
}

}  // namespace dunlin::files
