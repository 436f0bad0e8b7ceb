#include "runtime/crypto/crc64.hpp"

#include "runtime/crypto/crc_joiner.hpp"

#include <isa-l.h>

// ISA-L has this polynomial only from 2.31 on, and Debian 12 has 2.30.
#if ISAL_VERSION >= ISAL_MAKE_VERSION(2, 31, 0)

std::uint64_t dunlin::crypto::crc64(std::string_view data, std::uint64_t before) {
  return crc64_rocksoft_refl(before, reinterpret_cast<const unsigned char*>(data.data()),
                             data.size());
}

#else

// Without its assembly, crcutil needs no library at run time.
#define CRCUTIL_USE_ASM 0
#include <crcutil/generic_crc.h>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace dunlin::crypto {
namespace {

std::uint64_t crc64_by_tables(const void* data, std::size_t size, std::uint64_t before) {
  using word = crcutil::uint64;
  static const crcutil::GenericCrc<word, word, word, 4> tables{crc64_nvme_polynomial, 64, true};
  return tables.CrcDefault(data, size, before);
}

#if defined(__x86_64__)
constexpr std::size_t fold_lanes = 8, fold_bytes = fold_lanes * sizeof(__m128i);

/// Returns x to the power of `exponent` modulo the polynomial, with its bits reflected.
constexpr long long power_of_x(std::size_t exponent) {
  auto power = std::uint64_t{1} << 63U;
  for (; exponent > 0; --exponent)
    power = (power >> 1U) ^ ((power & 1U) != 0 ? crc64_nvme_polynomial : 0);
  return static_cast<long long>(power);
}

/// Multiplies each block into the next one, which keeps the remainder. The tables then need to read
/// only the last block. `data` must consist of whole blocks of `fold_bytes`.
[[gnu::target("pclmul")]] std::uint64_t crc64_by_folding(std::string_view data,
                                                         std::uint64_t before) {
  // The product of two reflected numbers is shifted by one bit, so each exponent is one less.
  constexpr auto for_first_half = power_of_x((8 * fold_bytes) + 63);
  constexpr auto for_second_half = power_of_x((8 * fold_bytes) - 1);
  const auto factors = _mm_set_epi64x(for_second_half, for_first_half);
  const auto* at = reinterpret_cast<const __m128i*>(data.data());
  const auto* const end = at + (data.size() / sizeof(__m128i));
  __m128i block[fold_lanes];
  for (auto& lane : block)
    lane = _mm_loadu_si128(at++);
  block[0] ^= _mm_cvtsi64_si128(~static_cast<long long>(before));
  while (at != end) {
#pragma GCC unroll 8
    for (auto& lane : block)
      lane = _mm_clmulepi64_si128(lane, factors, 0x00) ^ _mm_clmulepi64_si128(lane, factors, 0x11) ^
             _mm_loadu_si128(at++);
  }
  return crc64_by_tables(block, sizeof block, ~std::uint64_t{0});
}
#endif

}  // namespace

std::uint64_t crc64(std::string_view data, std::uint64_t before) {
#if defined(__x86_64__)
  if (data.size() >= 2 * fold_bytes && __builtin_cpu_supports("pclmul")) {
    const auto whole = data.size() / fold_bytes * fold_bytes;
    before = crc64_by_folding(data.substr(0, whole), before);
    data.remove_prefix(whole);
  }
#endif
  return crc64_by_tables(data.data(), data.size(), before);
}

}  // namespace dunlin::crypto

#endif
