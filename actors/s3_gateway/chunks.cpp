#include "actors/s3_gateway/chunks.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace dunlin::s3 {

namespace {

/// A size line has 100 bytes at most, a signed trailer 170.
constexpr std::size_t frame_bytes_max = 1024;
constexpr std::string_view signature_mark = ";chunk-signature=";

failure broken_chunks(const std::string& why) {
  return error("IncompleteBody", "The aws-chunked body is broken: " + why + ".");
}

/// Clients differ in line ends and empty lines here; neither is signed.
std::vector<http::header> trailer_fields(std::string_view text) {
  std::vector<http::header> out;
  while (!text.empty()) {
    const auto line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.empty()) continue;
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) throw error("MalformedTrailerError");
    out.push_back({lower(line.substr(0, colon)), std::string(trimmed(line.substr(colon + 1)))});
  }
  return out;
}

void prove_trailer(chunk_signer& signer, std::vector<http::header>& fields) {
  if (fields.empty() || fields.back().name != "x-amz-trailer-signature")
    throw error("MalformedTrailerError");
  const auto claimed = fields.back().value;
  fields.pop_back();
  std::string lines;
  for (const auto& [name, value] : fields)
    lines += name + ":" + value + "\n";
  expect_signature(signer.of_trailer(lines), claimed);
}

}  // namespace

chunk_decoder::chunk_decoder(const claim& proof, std::string_view secret, std::uint64_t length)
    : signed_trailer_(proof.payload_hash == signed_chunks_and_trailer), body_left_(length) {
  if (proof.payload_hash != unsigned_chunks) signer_.emplace(proof, secret);
}

void chunk_decoder::feed(std::string_view bytes, std::string& out) {
  try {
    decode(bytes, out);
  } catch (const failure&) {
    prove_ended_chunks();  // the client hears of the first fault in its body
    throw;
  }
  prove_ended_chunks();
}

void chunk_decoder::decode(std::string_view bytes, std::string& out) {
  while (!bytes.empty() && at_ != place::trailer) {
    if (at_ == place::data)
      take_data(bytes, out);
    else
      take_line(bytes);
  }
  if (text_.size() + bytes.size() > frame_bytes_max) throw error("MalformedTrailerError");
  text_ += bytes;
}

void chunk_decoder::take_data(std::string_view& bytes, std::string& out) {
  const auto data = bytes.substr(0, chunk_left_);
  bytes.remove_prefix(data.size());
  out += data;
  chunk_left_ -= data.size();
  if (chunk_left_ == 0) {
    end_chunk(data);
    at_ = place::after_data;
  } else if (signer_) {
    hash_.update(data);
  }
}

void chunk_decoder::take_line(std::string_view& bytes) {
  const auto taken = std::min(bytes.find('\n'), bytes.size() - 1) + 1;
  if (text_.size() + taken > frame_bytes_max) throw broken_chunks("a line does not end");
  text_ += bytes.substr(0, taken);
  bytes.remove_prefix(taken);
  if (!text_.ends_with("\r\n")) return;
  auto line = std::exchange(text_, {});
  line.resize(line.size() - 2);
  if (at_ == place::size_line) return begin_chunk(line);
  if (!line.empty()) throw broken_chunks("a chunk is longer than it says");
  at_ = place::size_line;
}

void chunk_decoder::begin_chunk(std::string_view line) {
  const auto [end, failed] =
      std::from_chars(line.data(), line.data() + line.size(), chunk_left_, 16);
  line.remove_prefix(static_cast<std::size_t>(end - line.data()));
  if (failed != std::errc() || !(signer_ ? line.starts_with(signature_mark) : line.empty()))
    throw broken_chunks("a chunk does not begin as x-amz-content-sha256 says");
  if (signer_) signature_ = line.substr(signature_mark.size());
  if (chunk_left_ > body_left_ || (chunk_left_ == 0 && body_left_ > 0))
    throw broken_chunks("its chunks do not add up to x-amz-decoded-content-length");
  if (chunk_left_ == 0) {
    end_chunk({});
    at_ = place::trailer;
    return;
  }
  if (was_short_) throw error("InvalidChunkSizeError");
  was_short_ = chunk_left_ < chunk_bytes_min;
  body_left_ -= chunk_left_;
  at_ = place::data;
}

void chunk_decoder::end_chunk(std::string_view unhashed) {
  if (!signer_) return;
  ended_.push_back({hash_, unhashed, std::exchange(signature_, {})});
  hash_ = crypto::lane_digest(crypto::lane_algorithm::sha256);
}

/// Each signature depends on the one before it, but the hashes of the chunks are independent.
void chunk_decoder::prove_ended_chunks() {
  auto chunks = std::exchange(ended_, {});
  std::vector<crypto::digest_input> inputs;
  inputs.reserve(chunks.size());
  for (auto& chunk : chunks)
    inputs.push_back({&chunk.hash, chunk.unhashed});
  crypto::update_together(inputs, crypto::preferred_kernels(crypto::lane_algorithm::sha256));
  for (auto& chunk : chunks)
    expect_signature(signer_->of_chunk(chunk.hash.finish()), chunk.signature);
}

std::optional<http::header> chunk_decoder::finish() {
  if (at_ != place::trailer) throw broken_chunks("it ends before its empty chunk");
  auto fields = trailer_fields(text_);
  if (signed_trailer_) prove_trailer(*signer_, fields);
  if (fields.empty()) return {};
  if (fields.size() > 1 || (signer_ && !signed_trailer_)) throw error("MalformedTrailerError");
  return fields.front();
}

}  // namespace dunlin::s3
