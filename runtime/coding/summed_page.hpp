/// SUMMED PAGE: a page or a fragment as a writer sends it, with the checksums that the storage node
/// verifies and stores. Pure.
#pragma once

#include "messages/vocabulary.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace dunlin::coding {

/// The bytes are `front` followed by `rest`.
struct summed_page {
  buffer lender{};  ///< holds the bytes of `front`
  std::string_view front{};
  buffer rest{};
  std::vector<std::uint32_t> block_sums{};  ///< the CRC32C of each 64 KiB

  /// Computes the checksums.
  static summed_page of(buffer bytes);

  /// Copies the bytes unless `front` is empty.
  buffer joined() const;
  /// Returns the CRC32C of all bytes without reading them.
  std::uint32_t crc32c() const;
};

/// Extends the checksums of `length` bytes by those that follow.
void extend_block_sums(std::vector<std::uint32_t>& sums, std::size_t length, std::string_view more);
/// Returns the CRC32C of the `length` bytes that have these checksums.
std::uint32_t join_block_sums(const std::vector<std::uint32_t>& sums, std::size_t length);

}  // namespace dunlin::coding
