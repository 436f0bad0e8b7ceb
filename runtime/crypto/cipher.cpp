#include "runtime/crypto/cipher.hpp"

#include "runtime/crypto/hash.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <array>
#include <memory>

namespace dunlin::crypto {

namespace {

constexpr std::size_t block_bytes = 16;
constexpr std::size_t wrapped_bytes = key_bytes + 8;

class running_cipher {
public:
  running_cipher(const EVP_CIPHER* kind, std::string_view key, const unsigned char* start,
                 bool encrypts) {
    DUNLIN_ASSERT(context_ != nullptr && key.size() == key_bytes);
    EVP_CIPHER_CTX_set_flags(context_.get(), EVP_CIPHER_CTX_FLAG_WRAP_ALLOW);
    DUNLIN_ASSERT(EVP_CipherInit_ex2(context_.get(), kind,
                                     reinterpret_cast<const unsigned char*>(key.data()), start,
                                     encrypts, nullptr) == 1);
  }

  /// Whether it has written `expected` bytes to `out`, which may be where `in` is.
  bool run(std::string_view in, char* out, std::size_t expected) {
    return run(in, out) == expected;
  }

  /// Returns how many bytes it has written.
  std::optional<std::size_t> run(std::string_view in, char* out) {
    int written = 0;
    const auto fine = EVP_CipherUpdate(context_.get(), reinterpret_cast<unsigned char*>(out),
                                       &written, reinterpret_cast<const unsigned char*>(in.data()),
                                       static_cast<int>(in.size())) == 1;
    // TLS on this thread would take the error for its own.
    if (!fine) ERR_clear_error();
    return fine ? std::optional(static_cast<std::size_t>(written)) : std::nullopt;
  }

private:
  std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free};
};

}  // namespace

void apply_keystream(std::string_view key, std::string_view nonce, std::uint64_t offset,
                     std::string& bytes) {
  DUNLIN_ASSERT(nonce.size() == nonce_bytes && (offset + bytes.size()) / block_bytes <= UINT32_MAX);
  std::array<unsigned char, block_bytes> counter{};
  std::copy(nonce.begin(), nonce.end(), counter.begin());
  for (std::size_t i = 0; i < 4; ++i)
    counter[block_bytes - 1 - i] = static_cast<unsigned char>(offset / block_bytes >> 8 * i);
  running_cipher stream(EVP_aes_256_ctr(), key, counter.data(), true);
  std::string before(offset % block_bytes, '\0');
  DUNLIN_ASSERT(stream.run(before, before.data(), before.size()));
  DUNLIN_ASSERT(stream.run(bytes, bytes.data(), bytes.size()));
}

std::string name_of_key(std::string_view key) {
  return hmac_sha256(key, "the name of a sealing key").substr(0, 8);
}

std::string wrap_key(std::string_view by, std::string_view key) {
  DUNLIN_ASSERT(key.size() == key_bytes);
  std::string wrapped(wrapped_bytes, '\0');
  running_cipher wrapping(EVP_aes_256_wrap(), by, nullptr, true);
  DUNLIN_ASSERT(wrapping.run(key, wrapped.data(), wrapped_bytes));
  return wrapped;
}

std::optional<std::string> unwrap_key(std::string_view by, std::string_view wrapped) {
  std::array<char, wrapped_bytes + block_bytes> key{};
  running_cipher unwrapping(EVP_aes_256_wrap(), by, nullptr, false);
  if (wrapped.size() != wrapped_bytes || !unwrapping.run(wrapped, key.data(), key_bytes))
    return std::nullopt;
  return std::string(key.data(), key_bytes);
}

// Each signed request unwraps a secret, and looking the cipher up takes longer than running it.
static const EVP_CIPHER* padded_wrap() {
  static const auto* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-WRAP-PAD", nullptr);
  return cipher;
}

std::string wrap_bytes(std::string_view by, std::string_view bytes) {
  std::string wrapped(bytes.size() + 2 * block_bytes, '\0');
  const auto written = running_cipher(padded_wrap(), by, nullptr, true).run(bytes, wrapped.data());
  DUNLIN_ASSERT(written.has_value());
  wrapped.resize(written.value_or(0));
  return wrapped;
}

std::optional<std::string> unwrap_bytes(std::string_view by, std::string_view wrapped) {
  if (wrapped.size() < block_bytes || wrapped.size() % (block_bytes / 2) != 0) return std::nullopt;
  std::string bytes(wrapped.size() + block_bytes, '\0');
  const auto written = running_cipher(padded_wrap(), by, nullptr, false).run(wrapped, bytes.data());
  if (!written || *written == 0 || *written > wrapped.size()) return std::nullopt;
  bytes.resize(*written);
  return bytes;
}

}  // namespace dunlin::crypto
