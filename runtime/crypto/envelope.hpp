/// ENVELOPE: AES-256-GCM and scrypt through OpenSSL, for what is kept where others can write.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dunlin::crypto {

/// A key of 32 bytes, slow to find by guessing the phrase. Stored data depend on it: never changes.
std::string key_of_phrase(std::string_view phrase, std::string_view salt);

/// enclose() adds this many bytes.
inline constexpr std::size_t envelope_bytes = 28;

/// A random nonce, the encrypted bytes, and a tag that covers `label` too.
std::string enclose(std::string_view key, std::string_view label, std::string_view bytes);
/// None: key or label are others, or it has been changed.
std::optional<std::string> disclose(std::string_view key, std::string_view label,
                                    std::string_view enclosed);

}  // namespace dunlin::crypto
