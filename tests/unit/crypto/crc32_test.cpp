#include "runtime/crypto/crc32.hpp"
#include "runtime/crypto/crc64.hpp"
#include "runtime/crypto/crc_joiner.hpp"

#include <gtest/gtest.h>

#include <string>

namespace dunlin::crypto {

TEST(Crc32, IsTheOneOfGzip) {
  EXPECT_EQ(crc32("123456789"), 0xcbf43926u);
  EXPECT_EQ(crc32(""), 0u);
}

TEST(Crc32, GoesOnFromWhereItStopped) {
  const std::string text = "The quick brown fox jumps over the lazy dog";
  for (std::size_t cut = 0; cut <= text.size(); ++cut)
    EXPECT_EQ(crc32(text.substr(cut), crc32(text.substr(0, cut))), 0x414fa339u);
}

// Which library computes it depends on the version of ISA-L.
TEST(Crc64, AgreesWithItsDefinitionAtEveryLength) {
  EXPECT_EQ(crc64("123456789"), 0xae8b14860a799888u);
  std::string text;
  for (auto remainder = ~std::uint64_t{0}; text.size() < 1000;) {
    const auto half = text.size() / 2;
    ASSERT_EQ(crc64(text), ~remainder) << text.size();
    ASSERT_EQ(crc64(text.substr(half), crc64(text.substr(0, half))), ~remainder) << text.size();
    text += static_cast<char>(remainder >> 20);
    remainder ^= static_cast<unsigned char>(text.back());
    for (int bit = 0; bit < 8; ++bit)
      remainder = (remainder >> 1) ^ ((remainder & 1) != 0 ? crc64_nvme_polynomial : 0);
  }
}

}  // namespace dunlin::crypto
