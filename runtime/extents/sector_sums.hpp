/// SECTOR SUMS: a checksum for each 4 KiB of the blocks that were verified lately, so that a short
/// read need not read a whole block again. Pages never change, so no sum gets old. Thread safe.
#pragma once

#include "runtime/extents/page_header.hpp"

#include <array>
#include <mutex>
#include <unordered_map>

namespace dunlin::extents {

class sector_sums {
public:
  static constexpr std::size_t sector_bytes = 4096;

  /// `block` must be verified. It is the one that contains the offset.
  void note(const std::string& page, std::uint64_t offset, std::string_view block);
  bool knows(const std::string& page, std::uint64_t offset) const;
  /// Checks whole sectors of one block. Returns false if the block is not known.
  bool match(const std::string& page, std::uint64_t offset, std::string_view sectors) const;

private:
  using sums = std::array<std::uint32_t, block_bytes / sector_bytes>;
  std::optional<sums> find(const std::string& page, std::uint64_t offset) const;

  mutable std::mutex guard_;
  std::unordered_map<std::string, sums> blocks_;
};

}  // namespace dunlin::extents
