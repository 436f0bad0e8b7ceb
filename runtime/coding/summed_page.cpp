#include "runtime/coding/summed_page.hpp"

#include "runtime/crypto/crc_joiner.hpp"
#include "runtime/disk/crc32c.hpp"
#include "runtime/extents/page_header.hpp"

#include <algorithm>

namespace dunlin::coding {

using extents::block_bytes;

void extend_block_sums(std::vector<std::uint32_t>& sums, std::size_t length,
                       std::string_view more) {
  while (!more.empty()) {
    if (length % block_bytes == 0) sums.push_back(0);
    const auto part = more.substr(0, block_bytes - (length % block_bytes));
    sums.back() = crc32c(part, sums.back());
    length += part.size();
    more.remove_prefix(part.size());
  }
}

std::uint32_t join_block_sums(const std::vector<std::uint32_t>& sums, std::size_t length) {
  crypto::crc_joiner whole(crypto::crc32c_polynomial);
  for (const auto sum : sums) {
    const auto bytes = std::min(length, block_bytes);
    whole.append(sum, bytes);
    length -= bytes;
  }
  return static_cast<std::uint32_t>(whole.crc());
}

summed_page summed_page::of(buffer bytes) {
  summed_page made{.rest = std::move(bytes)};
  extend_block_sums(made.block_sums, 0, *made.rest);
  return made;
}

buffer summed_page::joined() const {
  if (front.empty()) return rest;
  std::string all;
  all.reserve(front.size() + rest->size());
  all.append(front).append(*rest);
  return std::make_shared<const std::string>(std::move(all));
}

std::uint32_t summed_page::crc32c() const {
  return join_block_sums(block_sums, front.size() + rest->size());
}

}  // namespace dunlin::coding
