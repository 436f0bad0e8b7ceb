#include "runtime/crypto/envelope.hpp"

#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/crypto/x509.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <array>
#include <climits>

namespace dunlin::crypto {

namespace {

constexpr std::size_t tag_bytes = 16;
using tag = std::array<char, tag_bytes>;

// NOLINTBEGIN(cppcoreguidelines-pro-type-reinterpret-cast): OpenSSL's bytes are unsigned
const unsigned char* in_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* out_bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}
// NOLINTEND(cppcoreguidelines-pro-type-reinterpret-cast)

struct gcm_run {
  std::string_view key, nonce, label;
  bool encrypts;

  /// In place. Encrypting makes the tag, decrypting checks it.
  bool operator()(std::string& bytes, tag& mark) const {
    const std::unique_ptr<EVP_CIPHER_CTX, freed_by<&EVP_CIPHER_CTX_free>> owner{
        EVP_CIPHER_CTX_new()};
    auto* context = owner.get();
    DUNLIN_ASSERT(context != nullptr && key.size() == key_bytes && bytes.size() < INT_MAX);
    int written = 0;
    const auto take = [&](unsigned char* to, std::string_view from) {
      return EVP_CipherUpdate(context, to, &written, in_bytes(from),
                              static_cast<int>(from.size())) == 1;
    };
    const auto pass_tag = [&](int how) {
      return EVP_CIPHER_CTX_ctrl(context, how, tag_bytes, mark.data()) == 1;
    };
    const auto fine = EVP_CipherInit_ex2(context, EVP_aes_256_gcm(), in_bytes(key), in_bytes(nonce),
                                         encrypts ? 1 : 0, nullptr) == 1 &&
                      take(nullptr, label) && take(out_bytes(bytes), bytes) &&
                      (encrypts || pass_tag(EVP_CTRL_AEAD_SET_TAG)) &&
                      EVP_CipherFinal_ex(context, out_bytes(bytes), &written) == 1 &&
                      (!encrypts || pass_tag(EVP_CTRL_AEAD_GET_TAG));
    ERR_clear_error();
    return fine;
  }
};

}  // namespace

std::string key_of_phrase(std::string_view phrase, std::string_view salt) {
  // The first of OWASP's settings for scrypt (Password Storage Cheat Sheet): 128 MiB.
  constexpr std::uint64_t cost = 1U << 17U, block = 8, memory_max = 256U << 20U;
  std::string key(key_bytes, '\0');
  DUNLIN_ASSERT(EVP_PBE_scrypt(phrase.data(), phrase.size(), in_bytes(salt), salt.size(), cost,
                               block, 1, memory_max, out_bytes(key), key.size()) == 1);
  return key;
}

static_assert(envelope_bytes == nonce_bytes + tag_bytes);

std::string enclose(std::string_view key, std::string_view label, std::string_view bytes) {
  const auto nonce = system_random{}.bytes(nonce_bytes);
  std::string hidden{bytes};
  tag mark{};
  const auto done = gcm_run{key, nonce, label, true}(hidden, mark);
  DUNLIN_ASSERT(done);
  return (nonce + hidden).append(mark.data(), mark.size());
}

std::optional<std::string> disclose(std::string_view key, std::string_view label,
                                    std::string_view enclosed) {
  if (enclosed.size() < nonce_bytes + tag_bytes) return std::nullopt;
  std::string bytes{enclosed.substr(nonce_bytes, enclosed.size() - nonce_bytes - tag_bytes)};
  tag mark{};
  enclosed.copy(mark.data(), tag_bytes, enclosed.size() - tag_bytes);
  if (!gcm_run{key, enclosed.substr(0, nonce_bytes), label, false}(bytes, mark))
    return std::nullopt;
  return bytes;
}

}  // namespace dunlin::crypto
