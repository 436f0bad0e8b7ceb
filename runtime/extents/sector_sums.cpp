#include "runtime/extents/sector_sums.hpp"

#include "runtime/disk/crc32c.hpp"

namespace dunlin::extents {

/// These cover 1 GiB, and take less than 3 MiB.
static constexpr std::size_t summed_blocks_max = 16'384;

static std::string block_key(const std::string& page, std::uint64_t offset) {
  return page + std::to_string(offset / block_bytes);
}

void sector_sums::note(const std::string& page, std::uint64_t offset, std::string_view block) {
  sums made{};
  for (std::size_t at = 0; at < block.size(); at += sector_bytes)
    made.at(at / sector_bytes) = crc32c(block.substr(at, sector_bytes));
  const auto lock = std::scoped_lock{guard_};
  if (blocks_.size() == summed_blocks_max) blocks_.clear();
  blocks_[block_key(page, offset)] = made;
}

auto sector_sums::find(const std::string& page, std::uint64_t offset) const -> std::optional<sums> {
  const auto lock = std::scoped_lock{guard_};
  const auto found = blocks_.find(block_key(page, offset));
  return found == blocks_.end() ? std::nullopt : std::optional(found->second);
}

bool sector_sums::knows(const std::string& page, std::uint64_t offset) const {
  return find(page, offset).has_value();
}

bool sector_sums::match(const std::string& page, std::uint64_t offset,
                        std::string_view sectors) const {
  const auto known = find(page, offset);
  if (!known) return false;
  for (std::size_t at = 0; at < sectors.size(); at += sector_bytes)
    if (crc32c(sectors.substr(at, sector_bytes)) !=
        known->at((offset % block_bytes + at) / sector_bytes))
      return false;
  return true;
}

}  // namespace dunlin::extents
