#include "runtime/crypto/cipher.hpp"

#include "runtime/crypto/crc_joiner.hpp"

#include <gtest/gtest.h>
#include <boost/algorithm/hex.hpp>
#include <boost/crc.hpp>

using namespace dunlin::crypto;

namespace {

std::string unhex(const std::string& text) { return boost::algorithm::unhex(text); }

std::string encrypted(std::string bytes, std::uint64_t offset, char key = 'k', char nonce = 'n') {
  apply_keystream(std::string(key_bytes, key), std::string(nonce_bytes, nonce), offset, bytes);
  return bytes;
}

template <class Crc>
void expect_joined(std::uint64_t polynomial) {
  Crc whole;
  crc_joiner joiner(polynomial);
  char filler = 'a';
  for (const std::size_t size : {0u, 1u, 70'000u, 70'000u, 0u, 255u}) {
    const std::string piece(size, filler++);
    Crc part;
    part.process_bytes(piece.data(), size);
    whole.process_bytes(piece.data(), size);
    joiner.append(part.checksum(), size);
    EXPECT_EQ(joiner.crc(), whole.checksum()) << size;
  }
}

}  // namespace

// The answer is that of `openssl enc -aes-256-ctr`, with the nonce and four zero bytes as its IV.
TEST(Cipher, IsCounterModeAsOthersKnowIt) {
  EXPECT_EQ(encrypted("what the pages of an object hold", 0),
            unhex("8ca7db2fd11cd2596b115b1b2849d6432b4b62f7b9905082e55878aa7a545d32"));
}

TEST(Cipher, AnyRangeIsReadByItself) {
  const std::string plain(5000, 'p');
  const auto whole = encrypted(plain, 0);
  for (const std::size_t from : {0u, 1u, 15u, 16u, 17u, 4095u, 4097u, 5000u})
    EXPECT_EQ(encrypted(whole.substr(from, 100), from), plain.substr(from, 100)) << from;
}

TEST(Cipher, NoKeystreamComesTwice) {
  const std::string plain(32, 'p');
  EXPECT_NE(encrypted(plain, 0), encrypted(plain, 0, 'K'));
  EXPECT_NE(encrypted(plain, 0), encrypted(plain, 0, 'k', 'N'));
  EXPECT_NE(encrypted(plain, 0), encrypted(plain, std::uint64_t{1} << 32));
}

// RFC 3394, section 4.6.
TEST(Cipher, AKeyIsUnwrappedByWhatWrappedItAndNothingElse) {
  const auto by = unhex("000102030405060708090A0B0C0D0E0F101112131415161718191A1B1C1D1E1F");
  const auto key = unhex("00112233445566778899AABBCCDDEEFF000102030405060708090A0B0C0D0E0F");
  auto wrapped = wrap_key(by, key);
  EXPECT_EQ(wrapped, unhex("28C9F404C4B810F4CBCCB35CFB87F8263F5786E2D80ED326CBC7F0E71A99F43B"
                           "FB988B9B7A02DD21"));
  EXPECT_EQ(unwrap_key(by, wrapped), key);
  EXPECT_FALSE(unwrap_key(key, wrapped));
  EXPECT_FALSE(unwrap_key(by, wrapped.substr(8)));
  EXPECT_FALSE(unwrap_key(by, ""));
  wrapped[20] ^= 1;
  EXPECT_FALSE(unwrap_key(by, wrapped));
}

TEST(CrcJoiner, GivesTheCrcOfAllBytes) {
  expect_joined<boost::crc_32_type>(crc32_polynomial);
  expect_joined<boost::crc_optimal<32, 0x1edc6f41, ~0u, ~0u, true, true>>(crc32c_polynomial);
  expect_joined<boost::crc_optimal<64, 0xad93d23594c93659, ~0ull, ~0ull, true, true>>(
      crc64_nvme_polynomial);
}
