#include "runtime/crypto/minio_envelope.hpp"

#include <argon2.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <array>
#include <cstdint>
#include <memory>

namespace dunlin::crypto::minio {

namespace {

constexpr std::size_t salt_bytes = 32, head_bytes = envelope_random_bytes + 1;
constexpr std::size_t piece_bytes = 16U << 10U, tag_bytes = 16;
enum cipher_id : char { argon2_aes, argon2_chacha, pbkdf2_aes };

const unsigned char* as_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// Each piece has its number in the nonce. Its associated data say whether it is the last.
class piece_cipher {
public:
  explicit piece_cipher(std::string_view head) : head_(head) {}

  bool derive_key(std::string_view secret) {
    constexpr std::uint32_t passes = 1, memory_kib = 64U << 10U, lanes = 4;
    constexpr int iterations = 8192;
    const auto derived =
        head_[salt_bytes] == pbkdf2_aes
            ? PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()), as_bytes(head_),
                                salt_bytes, iterations, EVP_sha256(), static_cast<int>(key_.size()),
                                key_.data()) == 1
            : argon2id_hash_raw(passes, memory_kib, lanes, secret.data(), secret.size(),
                                head_.data(), salt_bytes, key_.data(), key_.size()) == ARGON2_OK;
    return derived && run(true, {}, {}, first_tag_);
  }

  bool add_piece(bool seals, std::string_view piece, bool is_last, std::string& to) {
    return run(seals, (is_last ? '\x80' : '\0') + first_tag_, piece, to);
  }

private:
  bool run(bool seals, const std::string& associated, std::string_view piece, std::string& to) {
    if (!seals && piece.size() < tag_bytes) return false;
    auto nonce = std::string(head_.substr(salt_bytes + 1));
    for (unsigned shift = 0; shift < 32; shift += 8)
      nonce += static_cast<char>(number_ >> shift);
    ++number_;
    const auto size = seals ? piece.size() : piece.size() - tag_bytes;
    std::string out(piece);
    out.resize(size + tag_bytes);
    auto* const bytes = reinterpret_cast<unsigned char*>(out.data());
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owned(
        EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    auto* const state = owned.get();
    const auto* kind =
        head_[salt_bytes] == argon2_chacha ? EVP_chacha20_poly1305() : EVP_aes_256_gcm();
    const auto pass_tag = [&](int how) {
      return EVP_CIPHER_CTX_ctrl(state, how, tag_bytes, bytes + size) == 1;
    };
    int written = 0;
    const auto is_done =
        state != nullptr &&
        EVP_CipherInit_ex2(state, kind, key_.data(), as_bytes(nonce), seals ? 1 : 0, nullptr) ==
            1 &&
        EVP_CipherUpdate(state, nullptr, &written, as_bytes(associated),
                         static_cast<int>(associated.size())) == 1 &&
        EVP_CipherUpdate(state, bytes, &written, bytes, static_cast<int>(size)) == 1 &&
        (seals || pass_tag(EVP_CTRL_AEAD_SET_TAG)) &&
        EVP_CipherFinal_ex(state, bytes + size, &written) == 1 &&
        (!seals || pass_tag(EVP_CTRL_AEAD_GET_TAG));
    ERR_clear_error();
    to.append(out, 0, seals ? size + tag_bytes : size);
    return is_done;
  }

  std::string_view head_;
  std::array<unsigned char, 32> key_{};
  std::string first_tag_;
  std::uint32_t number_ = 0;
};

std::optional<std::string> convert(bool seals, std::string_view secret, std::string_view head,
                                   std::string_view rest) {
  piece_cipher cipher(head);
  if (!cipher.derive_key(secret)) return {};
  std::string out(seals ? head : "");
  do {
    const auto piece = rest.substr(0, seals ? piece_bytes : piece_bytes + tag_bytes);
    rest.remove_prefix(piece.size());
    if (!cipher.add_piece(seals, piece, rest.empty(), out)) return {};
  } while (!rest.empty());
  return out;
}

}  // namespace

std::optional<std::string> seal_body(std::string_view secret, std::string_view plain,
                                     std::string_view random) {
  return convert(true, secret, std::string(random).insert(salt_bytes, 1, argon2_aes), plain);
}

std::optional<std::string> open_body(std::string_view secret, std::string_view sealed) {
  if (sealed.size() < head_bytes || static_cast<unsigned char>(sealed[salt_bytes]) > pbkdf2_aes)
    return {};
  return convert(false, secret, sealed.substr(0, head_bytes), sealed.substr(head_bytes));
}

}  // namespace dunlin::crypto::minio
