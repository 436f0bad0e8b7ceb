#include "runtime/crypto/crc64.hpp"

#include "runtime/crypto/crc_joiner.hpp"

#include <array>

namespace dunlin::crypto {

// Each table look-up waits for the one before it. Four independent CRCs, one for each quarter,
// overlap those waits.
std::uint64_t crc64(std::string_view data, std::uint64_t before) {
  std::array<crc64_nvme, 4> lanes;
  const auto quarter = data.size() / lanes.size();
  for (std::size_t at = 0; at < quarter; ++at) {
#pragma GCC unroll 4
    for (std::size_t lane = 0; lane < 4; ++lane)
      lanes[lane].process_byte(static_cast<unsigned char>(data[lane * quarter + at]));
  }
  crc_joiner whole(crc64_nvme_polynomial);
  whole.append(before, 0);
  for (const auto& lane : lanes)
    whole.append(lane.checksum(), quarter);
  data.remove_prefix(quarter * lanes.size());
  crc64_nvme rest;
  rest.process_bytes(data.data(), data.size());
  whole.append(rest.checksum(), data.size());
  return whole.crc();
}

}  // namespace dunlin::crypto
