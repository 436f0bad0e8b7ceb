#include "runtime/crypto/sha1.hpp"

#include <openssl/hmac.h>

#include <array>

namespace dunlin::crypto {

std::string hmac_sha1(std::string_view key, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> raw;
  unsigned size = 0;
  const auto* made =
      HMAC(EVP_sha1(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), raw.data(), &size);
  DUNLIN_ASSERT(made != nullptr);
  return {reinterpret_cast<const char*>(raw.data()), size};
}

}  // namespace dunlin::crypto
