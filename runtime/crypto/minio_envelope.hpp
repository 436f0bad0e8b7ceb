/// The form in which MinIO's admin API encrypts bodies with the caller's secret:
///   salt (32 bytes), cipher (1), nonce (8), and pieces of up to 16 KiB with a tag (16) each.
/// Both functions derive a key with Argon2id, which blocks for about 0.1 s and takes 64 MiB.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dunlin::crypto::minio {

inline constexpr std::size_t envelope_random_bytes = 40;

/// Returns nothing if there is no memory for it.
std::optional<std::string> seal_body(std::string_view secret, std::string_view plain,
                                     std::string_view random);
/// Returns nothing for another secret, too, and for bytes that were changed or cut.
std::optional<std::string> open_body(std::string_view secret, std::string_view sealed);

}  // namespace dunlin::crypto::minio
