/// CRC-64/NVME, the default checksum of the AWS command line. Of "123456789": 0xae8b14860a799888.
#pragma once

#include <boost/crc.hpp>

#include <cstdint>
#include <string_view>

namespace dunlin::crypto {

/// By a table: ISA-L has this polynomial only from 2.31 on, and Debian 12 has 2.30.
using crc64_nvme = boost::crc_optimal<64, 0xad93d23594c93659, UINT64_MAX, UINT64_MAX, true, true>;

/// Returns the CRC of `data` appended to the bytes that gave `before`.
std::uint64_t crc64(std::string_view data, std::uint64_t before = 0);

}  // namespace dunlin::crypto
