#include "actors/s3_gateway/body.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::string_view decoded_length = "x-amz-decoded-content-length";
/// Frames are not asked for byte by byte where little of a piece is missing.
constexpr std::size_t framed_read_min = 4096;

/// Beyond it a question to the partition costs less than a copy, and little beside the body.
constexpr std::uint64_t kept_body_bytes_max = 256u << 10;

/// Of the body without any frames.
std::optional<std::uint64_t> length_of(const context& c) {
  const auto plain = c.proof.in_chunks() ? std::nullopt : c.request().content_length;
  const auto* header = find_header(c.request(), decoded_length);
  if (!header && !plain &&
      (c.proof.in_chunks() ||
       lower(find_list(c.request(), "content-encoding").value_or("")).find("aws-chunked") !=
           std::string::npos))
    throw error("MissingContentLength", "An aws-chunked body needs x-amz-decoded-content-length.");
  if (!header) return plain;
  const auto decoded = parse_number(trimmed(*header), INT64_MAX);
  if (!decoded) throw error("InvalidArgument", "x-amz-decoded-content-length is no number.");
  // It would be stored with its frames.
  if (plain && plain != decoded)
    throw error("InvalidRequest",
                "The two lengths differ, but x-amz-content-sha256 names no kind of chunks.");
  return *decoded;
}

failure too_large(std::uint64_t bytes, std::uint64_t bytes_max) {
  auto large = error("EntityTooLarge");
  large.details = {{"ProposedSize", std::to_string(bytes)},
                   {"MaxSizeAllowed", std::to_string(bytes_max)}};
  return large;
}

failure body_failure(ec code) {
  if (code == ec::timed_out) return error("RequestTimeout");
  if (code == ec::closed || code == ec::bad_message) return error("IncompleteBody");
  return error_of(code);
}

}  // namespace

void expect_length(const http::request& request) {
  if (request.content_length && !find_header(request, "content-length") &&
      !find_header(request, decoded_length))
    throw error("MissingContentLength");
}

bool keeps_body(const context& c) {
  const bool form = c.what->body == body_kind::data && c.what->on == scope::bucket;
  return !c.bucket_sure && !form &&
         c.world.request().content_length.value_or(UINT64_MAX) <= kept_body_bytes_max;
}

body_reader::body_reader(context& c, std::uint64_t bytes_max) : c_(c), bytes_max_(bytes_max) {
  digests.expect_md5(c.request());
  if (c.what->body != body_kind::part_list) digests.expect_checksum(c.request());
  if (c.proof.payload_hash != unsigned_payload && !c.proof.in_chunks())
    payload_hash_ = c.proof.payload_hash;
  length_ = length_of(c);
  left_ = length_.value_or(bytes_max);
  if (c.proof.in_chunks())
    chunks_.emplace(c.proof, c.secret, left_);
  else
    digests.take_trailer(std::nullopt);
  if (left_ > bytes_max) throw too_large(left_, bytes_max);
}

task<std::string> body_reader::read(std::size_t size) {
  auto bytes = c_.body_kept.substr(std::min(read_, c_.body_kept.size()), size);
  if (bytes.empty()) {
    auto came = co_await c_.world.read_body(size);
    if (!came) throw body_failure(came.error());
    bytes = std::move(*came);
    if (keeps_body(c_))
      c_.body_kept += bytes;
    else if (!bytes.empty())
      c_.body_taken = true;
  }
  read_ += bytes.size();
  co_return bytes;
}

/// False: the body has ended.
task<bool> body_reader::pull(std::size_t size) {
  if (drained_) co_return false;
  if (chunks_) size = std::max(size, framed_read_min);
  auto bytes = co_await read(size);
  drained_ = bytes.empty();
  if (drained_) co_return false;
  // The last read of a piece with frames may bring more than the piece lacks.
  const auto needed = ahead_.size() + size;
  if ((chunks_ || !ahead_.empty()) && ahead_.capacity() < needed)
    ahead_.reserve(needed + (chunks_ ? framed_read_min : 0));
  if (chunks_)
    chunks_->feed(bytes, ahead_);
  else if (ahead_.empty())
    ahead_ = std::move(bytes);
  else
    ahead_ += bytes;
  if (!length_ && ahead_.size() > left_) throw too_large(read_, bytes_max_);
  if (ahead_.size() > left_)
    throw error("IncompleteBody", "The body is longer than it was said to be.");
  co_return true;
}

/// Chunks of either kind go on after the last byte that counts.
task<void> body_reader::read_to_end() {
  bool more = chunks_ || !c_.request().content_length;
  while (more)
    more = co_await pull(framed_read_min);
  if (chunks_) digests.take_trailer(chunks_->finish());
}

task<buffer> body_reader::next() {
  auto wanted = std::min<std::uint64_t>(left_, c_.world.options().piece_bytes);
  while (ahead_.size() < wanted) {
    const bool more = co_await pull(wanted - ahead_.size());
    if (!more && length_) throw error("IncompleteBody");
    if (!more) wanted = ahead_.size();
  }
  auto bytes = std::exchange(ahead_, ahead_.substr(wanted));
  bytes.resize(wanted);
  left_ -= bytes.size();
  buffer piece = std::make_shared<const std::string>(std::move(bytes));
  if (!payload_hash_.empty()) co_await sha256_.add(c_.world, piece);
  co_await digests.add(c_.world, piece);
  if (piece->empty() && !ended_) {
    co_await read_to_end();
    prove();
  }
  co_return piece;
}

void body_reader::prove() {
  ended_ = true;
  if (!payload_hash_.empty()) {
    const auto hash = crypto::hex(sha256_.finish());
    if (hash != payload_hash_) {
      auto mismatch = error("XAmzContentSHA256Mismatch");
      mismatch.details = {{"ClientComputedContentSHA256", payload_hash_},
                          {"S3ComputedContentSHA256", hash}};
      throw mismatch;
    }
  }
  digests.prove();
}

task<std::string> read_all(context& c, std::uint64_t bytes_max) {
  if (length_of(c).value_or(0) > bytes_max) throw error("MaxMessageLengthExceeded");
  body_reader body(c, bytes_max);
  std::string all;
  for (;;) {
    auto piece = co_await body.next();
    if (piece->empty()) break;
    all += *piece;
  }
  co_return all;
}

void expect_no_body(context& c) {
  const auto length = c.request().content_length;
  if (length.value_or(0) != 0) return;  // hashed by the client, looked at by nobody
  if (c.proof.payload_hash != unsigned_payload && c.proof.payload_hash != empty_payload)
    throw error("XAmzContentSHA256Mismatch");
}

}  // namespace dunlin::s3
