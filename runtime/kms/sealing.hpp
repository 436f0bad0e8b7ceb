/// Wraps data keys without a call to anybody: for SSE-S3, for the built-in key store, and under a
/// bucket key that is at hand (docs/decisions/0070). Pure.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <optional>
#include <span>
#include <string>

namespace dunlin::kms {

/// Stands in `sealed_by` if Vault protects the key. It is no sealing key's name, so a release
/// before 20 refuses to read the object, and does not take it for SSE-C.
inline constexpr std::string_view sealed_by_vault = "vault";

/// Returns the name of the sealing key that the row needs, or an empty name if it needs none.
inline std::string sealing_key_needed(const v1::Encryption& stored) {
  return stored.sealed_by() == sealed_by_vault ? "" : stored.sealed_by();
}

/// Sets `wrapped_key` and `sealed_by`. A KMS key that `stored` names is taken from the built-in
/// store.
void seal(const std::string& sealing_key, std::string_view data_key, v1::Encryption& stored);
/// Returns nothing if none of the keys has sealed it. It does not ask whether a key is disabled.
std::optional<std::string> unseal(std::span<const std::string> sealing_keys,
                                  const v1::Encryption& stored);

/// Returns the key that wraps the data key of an SSE-KMS object. `base` is a sealing key or a
/// bucket key. A row whose account, key, version or context was changed cannot be opened.
std::string wrapping_key(std::string_view base, const v1::Encryption::Kms& of);

}  // namespace dunlin::kms
