#include "actors/store_link/page_format.hpp"

#include "runtime/disk/crc32c.hpp"
#include "runtime/rpc/xdr.hpp"

namespace dunlin::classes {

static constexpr std::size_t block_bytes = 64U << 10U, sum_bytes = 4,
                             stored_block_bytes = block_bytes + sum_bytes;

static std::string checksum_of(const std::string& page, std::size_t number,
                               std::string_view block) {
  return rpc::writer().u32(crc32c(block, crc32c(page + rpc::writer().u32(number).bytes))).bytes;
}

std::string with_checksums(const std::string& page, std::string_view bytes) {
  std::string stored;
  stored.reserve((bytes.size() / block_bytes + 1) * stored_block_bytes);
  for (std::size_t number = 0; number * block_bytes < bytes.size(); ++number) {
    const auto block = bytes.substr(number * block_bytes, block_bytes);
    stored.append(block).append(checksum_of(page, number, block));
  }
  return stored;
}

std::string stored_range(std::size_t offset, std::size_t length) {
  const auto end = (offset + length + block_bytes - 1) / block_bytes * stored_block_bytes;
  return std::to_string(offset / block_bytes * stored_block_bytes) + "-" + std::to_string(end - 1);
}

buffer verified_range(const std::string& page, std::string stored, std::size_t offset,
                      std::size_t length) {
  std::string_view rest = stored;
  for (std::size_t done = 0; done < length;) {
    const auto within = (offset + done) % block_bytes,
               size = std::min(block_bytes - within, length - done);
    const auto whole = rest.substr(0, stored_block_bytes);
    if (whole.size() < within + size + sum_bytes) return nullptr;
    const auto block = whole.substr(0, whole.size() - sum_bytes);
    if (!whole.ends_with(checksum_of(page, (offset + done) / block_bytes, block))) return nullptr;
    std::string::traits_type::move(&stored[done], &block[within], size);
    rest.remove_prefix(whole.size());
    done += size;
  }
  stored.resize(length);
  return std::make_shared<const std::string>(std::move(stored));
}

}  // namespace dunlin::classes
