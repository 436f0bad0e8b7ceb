#include "runtime/kms/sealing.hpp"

#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>

namespace dunlin::kms {

// Stored data depend on this text. Only the context, which comes last, may contain a space.
std::string wrapping_key(std::string_view base, const v1::Encryption::Kms& of) {
  return crypto::hmac_sha256(
      base, fmt::format("sse-kms {} {} {} {}", of.account(), of.key(), of.version(), of.context()));
}

static std::string under_sealing_key(const std::string& sealing_key, const v1::Encryption& stored) {
  return stored.has_kms() ? wrapping_key(sealing_key, stored.kms()) : sealing_key;
}

void seal(const std::string& sealing_key, std::string_view data_key, v1::Encryption& stored) {
  if (stored.has_kms()) {
    stored.mutable_kms()->clear_vault_key();
    stored.mutable_kms()->clear_wrapped_bucket_key();
  }
  stored.set_wrapped_key(crypto::wrap_key(under_sealing_key(sealing_key, stored), data_key));
  stored.set_sealed_by(crypto::name_of_key(sealing_key));
}

std::optional<std::string> unseal(std::span<const std::string> sealing_keys,
                                  const v1::Encryption& stored) {
  for (const auto& one : sealing_keys)
    if (crypto::name_of_key(one) == stored.sealed_by())
      return crypto::unwrap_key(under_sealing_key(one, stored), stored.wrapped_key());
  return {};
}

}  // namespace dunlin::kms
