/// CHUNKS: the content coding aws-chunked, in which clients sign or sum a body while they send it.
/// Pure. HTTP's own chunks may lie around these; the entry has taken them off.
#pragma once

#include "actors/s3_gateway/sigv4.hpp"
#include "runtime/crypto/lane_digest.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::s3 {

/// Of every chunk but the last, as in S3.
inline constexpr std::uint64_t chunk_bytes_min = 8192;

/// Holds one line at most, however long chunks are. So bytes come out before their signature is
/// judged: nothing may be committed before finish().
class chunk_decoder {
public:
  /// `length`: of what is inside.
  chunk_decoder(const claim& proof, std::string_view secret, std::uint64_t length);

  /// Any next piece of the body; what is inside is appended to `out`. Throws IncompleteBody,
  /// InvalidChunkSizeError, SignatureDoesNotMatch, MalformedTrailerError.
  void feed(std::string_view bytes, std::string& out);

  /// At the body's end: its trailer, named in lower case. Throws as feed().
  std::optional<http::header> finish();

private:
  enum class place : std::uint8_t { size_line, data, after_data, trailer };

  /// A chunk that ends within the bytes of the present call of feed().
  struct ended_chunk {
    crypto::lane_digest hash;
    std::string_view unhashed;
    std::string signature;
  };

  void decode(std::string_view bytes, std::string& out);
  void take_data(std::string_view& bytes, std::string& out);
  void take_line(std::string_view& bytes);
  void begin_chunk(std::string_view line);
  void end_chunk(std::string_view unhashed);
  void prove_ended_chunks();

  std::optional<chunk_signer> signer_;
  bool signed_trailer_;
  std::uint64_t body_left_;  ///< after the chunk at hand
  std::uint64_t chunk_left_ = 0;
  bool was_short_ = false;
  place at_ = place::size_line;
  std::string text_;       ///< of the line or trailer so far
  std::string signature_;  ///< that the chunk at hand claims
  crypto::lane_digest hash_{crypto::lane_algorithm::sha256};
  std::vector<ended_chunk> ended_;
};

}  // namespace dunlin::s3
