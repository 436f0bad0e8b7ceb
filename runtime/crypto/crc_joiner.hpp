/// CRC JOINER: the CRC of pieces one after the other, from their CRCs and lengths alone. A CRC is a
/// remainder, so bytes that follow multiply it by a power of x. The libraries have this for CRC32
/// only.
#pragma once

#include <bit>
#include <cstdint>

namespace dunlin::crypto {

/// Reflected: the highest bit stands for x^0. Each starts and ends with all bits turned.
inline constexpr std::uint64_t crc32_polynomial = 0xedb88320;
inline constexpr std::uint64_t crc32c_polynomial = 0x82f63b78;
inline constexpr std::uint64_t crc64_nvme_polynomial = 0x9a6c9329ac4bc9b5;

class crc_joiner {
public:
  explicit crc_joiner(std::uint64_t polynomial)
      : polynomial_(polynomial), one_(std::bit_floor(polynomial)), shift_(one_) {}

  void append(std::uint64_t crc, std::uint64_t bytes) {
    // Nearly all parts of an object are of one size.
    if (bytes != shifted_bytes_) shift_ = shift_by(shifted_bytes_ = bytes);
    crc_ = times(crc_, shift_) ^ crc;
  }

  std::uint64_t crc() const { return crc_; }

private:
  std::uint64_t times(std::uint64_t a, std::uint64_t b) const {
    std::uint64_t product = 0;
    for (auto term = one_; term != 0; term >>= 1) {
      if ((a & term) != 0) product ^= b;
      b = (b >> 1) ^ ((b & 1) != 0 ? polynomial_ : 0);
    }
    return product;
  }

  /// x to the power of so many bytes' bits.
  std::uint64_t shift_by(std::uint64_t bytes) const {
    auto shift = one_;
    for (auto square = one_ >> 8; bytes != 0; bytes >>= 1, square = times(square, square))
      if ((bytes & 1) != 0) shift = times(shift, square);
    return shift;
  }

  std::uint64_t polynomial_, one_, shift_;
  std::uint64_t shifted_bytes_ = 0;
  std::uint64_t crc_ = 0;
};

}  // namespace dunlin::crypto
