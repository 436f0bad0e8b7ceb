// "KIND LENGTH", a line feed, an aws-chunked body. Wherever the body is cut, the same comes of it.
#include "actors/s3_gateway/chunks.hpp"

#include "tests/fuzz/targets.hpp"

namespace dunlin::fuzz {

/// Its bytes, then its trailer. None: refused.
static std::optional<std::string> decode_chunks(const s3::claim& proof, std::uint64_t length,
                                                std::string_view body, std::size_t piece) try {
  s3::chunk_decoder decoder(proof, "secret", length);
  std::string out;
  for (std::size_t at = 0; at < body.size(); at += piece) {
    decoder.feed(body.substr(at, piece), out);
    DUNLIN_ASSERT(out.size() <= length);
  }
  const auto trailer = decoder.finish();
  DUNLIN_ASSERT(out.size() == length);
  return trailer ? out + trailer->name + ":" + trailer->value : out;
} catch (const s3::failure& why) {
  DUNLIN_ASSERT(why.status == 400 || why.status == 403);
  return std::nullopt;
}

bool fuzz_chunks(std::string_view input) {
  const auto kind = take_until(input, " ");
  const auto length = s3::parse_number(take_until(input, "\n"), INT64_MAX).value_or(0);
  const s3::claim proof{
      .date = "20150830",
      .region = "us-east-1",
      .signature = "seed",
      .time = "20150830T123600Z",
      .payload_hash = std::string(kind == "signed"    ? s3::signed_chunks
                                  : kind == "trailer" ? s3::signed_chunks_and_trailer
                                                      : s3::unsigned_chunks)};
  const auto whole = decode_chunks(proof, length, input, input.size());
  DUNLIN_ASSERT(whole == decode_chunks(proof, length, input, piece_size(input)));
  return whole.has_value();
}

}  // namespace dunlin::fuzz
