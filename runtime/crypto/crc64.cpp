#include "runtime/crypto/crc64.hpp"

#include "runtime/crypto/crc_joiner.hpp"

#include <isa-l.h>

// ISA-L has this polynomial only from 2.31 on, and Debian 12 has 2.30.
#if ISAL_VERSION < ISAL_MAKE_VERSION(2, 31, 0)
// Without its assembly, crcutil needs no library at run time.
#define CRCUTIL_USE_ASM 0
#include <crcutil/generic_crc.h>
#endif

namespace dunlin::crypto {

std::uint64_t crc64(std::string_view data, std::uint64_t before) {
#if ISAL_VERSION >= ISAL_MAKE_VERSION(2, 31, 0)
  return crc64_rocksoft_refl(before, reinterpret_cast<const unsigned char*>(data.data()),
                             data.size());
#else
  using word = crcutil::uint64;
  static const crcutil::GenericCrc<word, word, word, 4> tables{crc64_nvme_polynomial, 64, true};
  return tables.CrcDefault(data.data(), data.size(), before);
#endif
}

}  // namespace dunlin::crypto
