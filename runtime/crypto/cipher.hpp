/// CIPHER: AES-256 through OpenSSL, as objects are encrypted (docs/decisions/0022). A failing
/// OpenSSL stops the process, as in hash.hpp.
#pragma once

#include "messages/vocabulary.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::crypto {

inline constexpr std::size_t key_bytes = 32;
inline constexpr std::size_t nonce_bytes = 12;

/// Counter mode, which is its own inverse and keeps lengths: `bytes` stand at `offset` of a stream
/// of less than 64 GiB. No two streams under one key may have the same nonce.
void apply_keystream(std::string_view key, std::string_view nonce, std::uint64_t offset,
                     std::string& bytes);

/// Eight bytes that tell a key from others, and nothing else of it. Stored: never changes.
std::string name_of_key(std::string_view key);

/// RFC 3394. None: it was wrapped by another key, or is damaged.
std::string wrap_key(std::string_view by, std::string_view key);
std::optional<std::string> unwrap_key(std::string_view by, std::string_view wrapped);

/// RFC 5649, which does the same for one byte or more.
std::string wrap_bytes(std::string_view by, std::string_view bytes);
std::optional<std::string> unwrap_bytes(std::string_view by, std::string_view wrapped);

}  // namespace dunlin::crypto
