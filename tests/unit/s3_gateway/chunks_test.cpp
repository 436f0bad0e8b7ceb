#include "actors/s3_gateway/chunks.hpp"
#include "actors/s3_gateway/error.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/unit/s3_gateway/fake_world.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

namespace dunlin::s3::test {

namespace {

/// As a client writes it; `trailer` is "name:value".
std::string framed(const claim& proof, std::string_view data, std::size_t chunk_bytes,
                   const std::string& trailer) {
  chunk_signer signer(proof, "rootsecret");
  std::string out;
  for (bool more = true; more;) {
    const auto chunk = data.substr(0, chunk_bytes);
    data.remove_prefix(chunk.size());
    more = !chunk.empty();
    out += fmt::format("{:x}", chunk.size());
    if (proof.payload_hash != unsigned_chunks)
      out += ";chunk-signature=" + signer.of_chunk(crypto::sha256::of(chunk));
    out += more ? "\r\n" + std::string(chunk) + "\r\n" : "\r\n";
  }
  if (!trailer.empty()) out += trailer + "\r\n";
  if (proof.payload_hash == signed_chunks_and_trailer)
    out += "x-amz-trailer-signature:" + signer.of_trailer(trailer + "\n") + "\r\n";
  return out + "\r\n";
}

class Chunks : public testing::Test {
protected:
  Chunks() { EXPECT_EQ(root.put("/bucket").status, 200); }

  http::request head(std::string_view kind, std::size_t length,
                     std::vector<http::header> headers = {}) {
    headers.push_back({"x-amz-decoded-content-length", std::to_string(length)});
    if (kind.ends_with("TRAILER")) headers.push_back({"x-amz-trailer", "x-amz-checksum-sha256"});
    return root.sign({.method = "PUT",
                      .target = "/bucket/k",
                      .headers = headers,
                      .chunked = true,
                      .signed_payload = false,
                      .chunks = kind});
  }
  claim claim_of(const http::request& request) const {
    return read_claim(request, parse_target(request.target), "us-east-1", world.now_ms);
  }
  static std::string trailer_of(std::string_view data) {
    return "x-amz-checksum-sha256:" + crypto::base64(crypto::sha256::of(data));
  }
  std::string body(const http::request& request, std::string_view data) const {
    const auto proof = claim_of(request);
    return framed(proof, data, chunk_bytes_min,
                  proof.payload_hash == signed_chunks ? "" : trailer_of(data));
  }

  const names kinds{signed_chunks, signed_chunks_and_trailer, unsigned_chunks};
  cluster world;
  client root{world};
};

}  // namespace

// Amazon S3 API Reference, signature calculations for trailing headers.
TEST_F(Chunks, AreSignedAsInThePublishedExample) {
  const claim proof{.date = "20130524",
                    .region = "us-east-1",
                    .signature = "106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e",
                    .time = "20130524T000000Z"};
  chunk_signer signer(proof, "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY");
  signer.of_chunk(crypto::sha256::of(std::string(65536, 'a')));
  signer.of_chunk(crypto::sha256::of(std::string(1024, 'a')));
  EXPECT_EQ(signer.of_chunk(crypto::sha256::of("")),
            "2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992");
  EXPECT_EQ(signer.of_trailer("x-amz-checksum-crc32c:sOO8/Q==\n"),
            "d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435");
}

TEST_F(Chunks, OfEveryKindAreStoredWithoutTheirFrames) {
  world.options.piece_bytes = 10'000;
  for (const auto kind : kinds)
    for (const std::size_t size : {0, 1, 8192, 8193, 10'000, 100'001}) {
      std::string data;
      while (data.size() < size)
        data += std::to_string(data.size()) + "\r\n";
      data.resize(size);
      const auto request = head(kind, size);
      EXPECT_EQ(root.send_raw(request, body(request, data)).status, 200) << kind << size;
      EXPECT_TRUE(root.get("/bucket/k").body == data) << kind << size;
    }
}

TEST_F(Chunks, MayArriveByteByByte) {
  const std::string data(chunk_bytes_min + 3, 'x');
  const auto request = head(signed_chunks_and_trailer, data.size());
  chunk_decoder decoder(claim_of(request), "rootsecret", data.size());
  std::string out;
  for (const char byte : body(request, data))
    decoder.feed({&byte, 1}, out);
  EXPECT_EQ(decoder.finish().value().name, "x-amz-checksum-sha256");
  EXPECT_TRUE(out == data);
}

TEST_F(Chunks, AreNoEncodingOfTheObject) {
  for (const auto& [sent, kept] :
       std::map<std::string, std::string>{{"aws-chunked", ""},
                                          {"aws-chunked, gzip", "gzip"},
                                          {"br, gzip,AWS-Chunked", "br, gzip"}}) {
    const auto request = head(signed_chunks, 1, {{"Content-Encoding", sent}});
    EXPECT_EQ(root.send_raw(request, body(request, "x")).status, 200);
    EXPECT_EQ(root.get("/bucket/k").header("Content-Encoding"), kept);
  }
}

TEST_F(Chunks, ThatAreBrokenAreNamedAndStoreNothing) {
  const auto trailer = trailer_of("hello") + "\r\n\r\n";
  const std::string whole = "5\r\nhello\r\n0\r\n";
  for (const auto& [sent, code] : std::map<std::string, std::string>{
           {"hello", "IncompleteBody"},
           {"5\r\nhello\r\n", "IncompleteBody"},
           {"4\r\nhell\r\n0\r\n" + trailer, "IncompleteBody"},
           {"6\r\nhello!\r\n0\r\n" + trailer, "IncompleteBody"},
           {"5\r\nhello!\r\n0\r\n" + trailer, "IncompleteBody"},
           {"10000000000000005\r\nhello\r\n0\r\n" + trailer, "IncompleteBody"},
           {std::string(2000, '0') + whole + trailer, "IncompleteBody"},
           {"2\r\nhe\r\n3\r\nllo\r\n0\r\n" + trailer, "InvalidChunkSizeError"},
           {"5\r\njello\r\n0\r\n" + trailer, "BadDigest"},
           {whole + "\r\n", "MalformedTrailerError"},
           {whole + "x-amz-checksum-crc32:NhCmhg==\r\n\r\n", "MalformedTrailerError"},
           {whole + trailer + trailer, "MalformedTrailerError"},
           {whole + trailer + std::string(2000, '\n'), "MalformedTrailerError"}})
    EXPECT_EQ(root.send_raw(head(unsigned_chunks, 5), sent).code(), code) << sent;
  EXPECT_EQ(world.finished_writes, 0);
  EXPECT_EQ(root.send_raw(head(unsigned_chunks, 5), whole + trailer).status, 200);
}

TEST_F(Chunks, EverySignatureCounts) {
  const auto request = head(signed_chunks_and_trailer, 5);
  const auto right = body(request, "hello");
  for (const auto at :
       {right.find("signature="), right.rfind("signature="), right.find("signature:")}) {
    auto wrong = right;
    wrong[at + 12] ^= 1;
    EXPECT_EQ(root.send_raw(request, wrong).code(), "SignatureDoesNotMatch");
  }
  world.now_ms += 1000;
  EXPECT_EQ(root.send_raw(head(signed_chunks_and_trailer, 5), right).code(),
            "SignatureDoesNotMatch");
}

TEST_F(Chunks, ThatArriveTogetherAreEachProvenBeforeALaterFaultCounts) {
  constexpr std::size_t chunks = 19;
  std::string data;
  for (std::size_t i = 0; i < chunks; ++i)
    data.append(chunk_bytes_min, static_cast<char>('G' + i));
  const auto request = head(signed_chunks, data.size());
  const auto outcome = [&](const std::string& sent) -> std::string {
    std::string out;
    try {
      chunk_decoder(claim_of(request), "rootsecret", data.size()).feed(sent, out);
    } catch (const failure& why) {
      return why.code;
    }
    return out == data ? "stored" : "changed";
  };
  const auto right = body(request, data);
  EXPECT_EQ(outcome(right), "stored");
  for (std::size_t i = 0; i < chunks; ++i) {
    auto wrong = right;
    wrong[wrong.find(static_cast<char>('G' + i)) + 400 * i] ^= 1;
    EXPECT_EQ(outcome(wrong), "SignatureDoesNotMatch") << i;
    EXPECT_EQ(outcome(wrong + std::string(2000, '-')), "SignatureDoesNotMatch") << i;
  }
}

TEST_F(Chunks, DamageNeverStoresOtherBytes) {
  for (unsigned seed = 1; seed <= 3000; ++seed) {
    std::mt19937 dice(seed);
    const auto request = head(kinds[seed % kinds.size()], 5);
    auto sent = body(request, "hello");
    const auto at = dice() % sent.size();
    const auto gone = dice() % 3;
    const auto added = dice() % 3;
    sent.replace(at, gone, added, "\r\n;:05f\xff"[dice() % 8]);
    const auto status = root.send_raw(request, sent).status;
    ASSERT_TRUE(status == 200 ? root.get("/bucket/k").body == "hello" : status / 100 == 4)
        << "seed " << seed;
  }
}

TEST_F(Chunks, OfHttpAloneMustBeAsLongAsWasSaid) {
  EXPECT_EQ(root.send_raw(head("", 5), "hello").status, 200);
  EXPECT_EQ(root.send_raw(head("", 5), "jello!").code(), "IncompleteBody");
  EXPECT_EQ(root.send_raw(head("", 5), "jell").code(), "IncompleteBody");
  EXPECT_EQ(root.get("/bucket/k").body, "hello");
}

TEST_F(Chunks, HeadersThatDisagreeAreRefused) {
  const std::string sent = "1\r\nx\r\n0\r\n\r\n";
  EXPECT_EQ(
      root.send({.method = "PUT", .target = "/bucket/k", .body = sent, .chunks = unsigned_chunks})
          .status,
      411);
  EXPECT_EQ(root.put("/bucket/k", sent, {{"x-amz-decoded-content-length", "1"}}).code(),
            "InvalidRequest");
  EXPECT_EQ(root.put("/bucket/k", sent, {{"x-amz-trailer", "x-amz-checksum-crc32"}}).code(),
            "MalformedTrailerError");
  EXPECT_EQ(root.put("/bucket/k", sent, {{"x-amz-trailer", "colour"}}).code(), "InvalidRequest");
  EXPECT_EQ(
      root.send_raw(head(unsigned_chunks, 1, {{"x-amz-checksum-crc32", "AAAAAA=="}}), sent).code(),
      "InvalidRequest");
}

}  // namespace dunlin::s3::test
