/// CRC-64/NVME, the default checksum of the AWS command line. Of "123456789": 0xae8b14860a799888.
#pragma once

#include <cstdint>
#include <string_view>

namespace dunlin::crypto {

/// Returns the CRC of `data` appended to the bytes that gave `before`.
std::uint64_t crc64(std::string_view data, std::uint64_t before = 0);

}  // namespace dunlin::crypto
