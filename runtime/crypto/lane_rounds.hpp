/// LANE ROUNDS: MD5 (RFC 1321) and SHA-256 (FIPS 180-4) on the compiler's vector types. Only
/// lane_kernels.cpp includes this file.
///
/// Every function is inlined into its caller, and so gets the caller's instruction set. Vectors are
/// passed by reference, because the convention for passing them by value depends on that set.
#pragma once

#include "runtime/crypto/lane_kernels.hpp"

#include <bit>
#include <cstring>
#include <utility>

namespace dunlin::crypto::rounds {

static_assert(std::endian::native == std::endian::little);

using words4 = std::uint32_t __attribute__((vector_size(16)));
using words8 = std::uint32_t __attribute__((vector_size(32)));
using words16 = std::uint32_t __attribute__((vector_size(64)));

template <class Words>
inline constexpr std::size_t lanes_of = sizeof(Words) / sizeof(std::uint32_t);

// Each of these three loads 16 bytes from every fourth lane.
[[gnu::always_inline]] inline void load(words4& to, const char* const* from, std::size_t offset) {
  std::memcpy(&to, from[0] + offset, sizeof to);
}

[[gnu::always_inline]] inline void load(words8& to, const char* const* from, std::size_t offset) {
  words4 low, high;
  load(low, from, offset);
  load(high, from + 4, offset);
  to = __builtin_shufflevector(low, high, 0, 1, 2, 3, 4, 5, 6, 7);
}

[[gnu::always_inline]] inline void load(words16& to, const char* const* from, std::size_t offset) {
  words8 low, high;
  load(low, from, offset);
  load(high, from + 8, offset);
  to = __builtin_shufflevector(low, high, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
}

/// In each group of four words, `low` gets a0 b0 a1 b1, and `high` gets a2 b2 a3 b3.
template <class Words, std::size_t... I>
[[gnu::always_inline]] inline void interleave(Words& low, Words& high, const Words& a,
                                              const Words& b, std::index_sequence<I...>) {
  low = __builtin_shufflevector(a, b, (I / 4 * 4 + I % 4 / 2 + I % 2 * sizeof...(I))...);
  high = __builtin_shufflevector(a, b, (I / 4 * 4 + I % 4 / 2 + I % 2 * sizeof...(I) + 2)...);
}

/// Afterwards `block[i]` holds the i-th little-endian word of every lane's block.
template <class Words>
[[gnu::always_inline]] inline void load_block(Words (&block)[16], const char* const* from,
                                              std::size_t offset) {
  constexpr std::make_index_sequence<lanes_of<Words>> each;
#pragma GCC unroll 4
  for (std::size_t word = 0; word < 16; word += 4) {
    Words rows[4], mixed[4];
#pragma GCC unroll 4
    for (std::size_t row = 0; row < 4; ++row)
      load(rows[row], from + row, offset + 4 * word);
    interleave(mixed[0], mixed[1], rows[0], rows[2], each);
    interleave(mixed[2], mixed[3], rows[1], rows[3], each);
    interleave(block[word], block[word + 1], mixed[0], mixed[2], each);
    interleave(block[word + 2], block[word + 3], mixed[1], mixed[3], each);
  }
}

struct md5 {
  static constexpr std::size_t chain_size = 4;
  static constexpr std::uint32_t sines[64] = {
      0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613,
      0xfd469501, 0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193,
      0xa679438e, 0x49b40821, 0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d,
      0x02441453, 0xd8a1e681, 0xe7d3fbc8, 0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed,
      0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a, 0xfffa3942, 0x8771f681, 0x6d9d6122,
      0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70, 0x289b7ec6, 0xeaa127fa,
      0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665, 0xf4292244,
      0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
      0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb,
      0xeb86d391};
  static constexpr int shifts[4][4] = {
      {7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};

  /// Runs step `I` and all that follow it.
  template <std::size_t I = 0, class Words>
  [[gnu::always_inline]] static void steps(Words (&v)[4], Words (&block)[16]) {
    constexpr std::size_t round = I / 16;
    constexpr std::size_t word = std::array{I, 5 * I + 1, 3 * I + 5, 7 * I}[round] % 16;
    constexpr int shift = shifts[round][I % 4];
    Words& a = v[(64 - I) % 4];
    const Words &b = v[(65 - I) % 4], &c = v[(66 - I) % 4], &d = v[(67 - I) % 4];
    // The step before has only just computed `b`, so these forms use it as late as possible.
    a += block[word] + sines[I];
    if constexpr (round == 0) a += d ^ (b & (c ^ d));
    if constexpr (round == 1) a += (c & ~d) + (b & d);
    if constexpr (round == 2) a += b ^ (c ^ d);
    if constexpr (round == 3) a += c ^ (b | ~d);
    a = b + (a << shift | a >> (32 - shift));
    if constexpr (I < 63) steps<I + 1>(v, block);
  }
};

struct sha256 {
  static constexpr std::size_t chain_size = 8;
  static constexpr std::uint32_t roots[64] = {
      0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4,
      0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe,
      0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f,
      0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7,
      0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc,
      0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b,
      0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116,
      0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
      0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7,
      0xc67178f2};

  /// Adds the standard's upper-case sigma of `x`, which has three rotations.
  template <int A, int B, int C, class Words>
  [[gnu::always_inline]] static void add_upper_sigma(Words& to, const Words& x) {
    to += (x >> A | x << (32 - A)) ^ (x >> B | x << (32 - B)) ^ (x >> C | x << (32 - C));
  }

  /// Adds the lower-case sigma, which has two rotations and a shift.
  template <int A, int B, int C, class Words>
  [[gnu::always_inline]] static void add_lower_sigma(Words& to, const Words& x) {
    to += (x >> A | x << (32 - A)) ^ (x >> B | x << (32 - B)) ^ x >> C;
  }

  /// Runs the steps from `first + I` to `first + 15`. `w` holds the last 16 words of the schedule.
  template <std::size_t I = 0, class Words>
  [[gnu::always_inline]] static void sixteen_steps(Words (&v)[8], Words (&w)[16],
                                                   std::size_t first) {
    const Words &a = v[(16 - I) % 8], &b = v[(17 - I) % 8], &c = v[(18 - I) % 8];
    const Words &e = v[(20 - I) % 8], &f = v[(21 - I) % 8], &g = v[(22 - I) % 8];
    Words &d = v[(19 - I) % 8], &h = v[(23 - I) % 8];
    h += w[I] + roots[first + I] + (g ^ (e & (f ^ g)));
    add_upper_sigma<6, 11, 25>(h, e);
    d += h;
    h += b ^ ((a ^ b) & (b ^ c));
    add_upper_sigma<2, 13, 22>(h, a);
    if (first < 48) {
      w[I] += w[(I + 9) % 16];
      add_lower_sigma<7, 18, 3>(w[I], w[(I + 1) % 16]);
      add_lower_sigma<17, 19, 10>(w[I], w[(I + 14) % 16]);
    }
    if constexpr (I < 15) sixteen_steps<I + 1>(v, w, first);
  }

  template <class Words>
  [[gnu::always_inline]] static void steps(Words (&v)[8], Words (&block)[16]) {
    for (auto& word : block)  // SHA-256 reads big-endian words
      word = word << 24 | (word & 0xff00) << 8 | (word >> 8 & 0xff00) | word >> 24;
    for (std::size_t first = 0; first < 64; first += 16)
      sixteen_steps(v, block, first);
  }
};

template <class Algorithm, class Words>
[[gnu::always_inline]] inline void compress(std::span<const lane> streams, std::size_t blocks) {
  constexpr auto size = Algorithm::chain_size;
  const char* from[lanes_of<Words>];
  std::uint32_t by_word[size][lanes_of<Words>];
  for (std::size_t i = 0; i < lanes_of<Words>; ++i) {
    // A spare lane repeats the first stream, and its result is dropped.
    const auto& stream = streams[i < streams.size() ? i : 0];
    from[i] = stream.bytes;
    for (std::size_t word = 0; word < size; ++word)
      by_word[word][i] = (*stream.chain)[word];
  }
  Words chain[size];
  std::memcpy(chain, by_word, sizeof chain);
  for (std::size_t done = 0; done < blocks; ++done) {
    Words block[16], v[size];
    load_block(block, from, done * hash_block_bytes);
#pragma GCC unroll 8
    for (std::size_t word = 0; word < size; ++word)
      v[word] = chain[word];
    Algorithm::steps(v, block);
#pragma GCC unroll 8
    for (std::size_t word = 0; word < size; ++word)
      chain[word] += v[word];
  }
  std::memcpy(by_word, chain, sizeof chain);
  for (std::size_t i = 0; i < streams.size(); ++i)
    for (std::size_t word = 0; word < size; ++word)
      (*streams[i].chain)[word] = by_word[word][i];
}

}  // namespace dunlin::crypto::rounds
