#include "runtime/crypto/crc64.hpp"

#include "runtime/crypto/crc_joiner.hpp"

// Without its assembly, crcutil needs no library at run time.
#define CRCUTIL_USE_ASM 0
#include <crcutil/generic_crc.h>

namespace dunlin::crypto {

// ISA-L has this polynomial only from 2.31 on, and Debian 12 has 2.30.
std::uint64_t crc64(std::string_view data, std::uint64_t before) {
  using word = crcutil::uint64;
  static const crcutil::GenericCrc<word, word, word, 4> tables{crc64_nvme_polynomial, 64, true};
  return tables.CrcDefault(data.data(), data.size(), before);
}

}  // namespace dunlin::crypto
