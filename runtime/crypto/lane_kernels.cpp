#include "runtime/crypto/lane_kernels.hpp"

#include "messages/vocabulary.hpp"
#include "runtime/crypto/lane_rounds.hpp"

// EVP hides the state of a hash, so a stream could not move between OpenSSL and the lanes.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/md5.h>
#include <openssl/sha.h>

#if defined(__x86_64__)
#include <cpuid.h>
#elif defined(__aarch64__)
#include <sys/auxv.h>
#endif

#include <algorithm>
#include <vector>

namespace dunlin::crypto {

namespace {

using rounds::words16;
using rounds::words4;
using rounds::words8;

#if defined(__clang__)
constexpr bool built_by_clang = true;
#else
constexpr bool built_by_clang = false;
#endif

void openssl_md5(std::span<const lane> streams, std::size_t blocks) {
  auto& chain = *streams[0].chain;
  MD5_CTX state{.A = chain[0], .B = chain[1], .C = chain[2], .D = chain[3]};
  DUNLIN_ASSERT(MD5_Update(&state, streams[0].bytes, blocks * hash_block_bytes) == 1);
  chain = {state.A, state.B, state.C, state.D};
}

void openssl_sha256(std::span<const lane> streams, std::size_t blocks) {
  auto& chain = *streams[0].chain;
  SHA256_CTX state{};
  std::copy(chain.begin(), chain.end(), state.h);
  DUNLIN_ASSERT(SHA256_Update(&state, streams[0].bytes, blocks * hash_block_bytes) == 1);
  std::copy_n(state.h, chain.size(), chain.begin());
}

/// Uses what every processor of the architecture has: SSE2 or NEON.
template <class Algorithm, class Words>
void baseline(std::span<const lane> streams, std::size_t blocks) {
  rounds::compress<Algorithm, Words>(streams, blocks);
}

#if defined(__x86_64__)

template <class Algorithm, class Words>
[[gnu::target("avx2")]] void avx2(std::span<const lane> streams, std::size_t blocks) {
  rounds::compress<Algorithm, Words>(streams, blocks);
}

/// AVX-512 also helps narrow vectors, because it can rotate and has logic with three inputs.
template <class Algorithm, class Words>
[[gnu::target("avx512f,avx512vl,avx512bw")]] void avx512(std::span<const lane> streams,
                                                         std::size_t blocks) {
  rounds::compress<Algorithm, Words>(streams, blocks);
}

bool has_avx512() {
  return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vl") &&
         __builtin_cpu_supports("avx512bw");
}

#endif

bool has_sha_instructions() {
#if defined(__x86_64__)
  unsigned a = 0, b = 0, c = 0, d = 0;
  return __get_cpuid_count(7, 0, &a, &b, &c, &d) != 0 && (b & bit_SHA) != 0;
#elif defined(__aarch64__)
  return (getauxval(AT_HWCAP) & HWCAP_SHA2) != 0;
#else
  return false;
#endif
}

/// Lists OpenSSL first, and the best instruction set last.
template <class Algorithm>
std::vector<lane_kernel> find_kernels() {
  constexpr bool is_md5 = std::is_same_v<Algorithm, rounds::md5>;
  // Two registers for each word keep the processor busier during MD5's chain of dependent steps.
  // SHA-256 has no idle time to fill, and g++ splits such vectors through memory.
  constexpr bool doubling_pays = is_md5 && built_by_clang;
  constexpr auto never = SIZE_MAX;
  std::vector<lane_kernel> all{{"openssl", 1, 1, is_md5 ? openssl_md5 : openssl_sha256}};
  all.push_back({"baseline", 4, is_md5 ? 3 : never, baseline<Algorithm, words4>});
  all.push_back({"baseline", 8, doubling_pays ? 5 : never, baseline<Algorithm, words8>});
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2")) {
    all.push_back({"avx2", 4, is_md5 ? 2 : 3, avx2<Algorithm, words4>});
    all.push_back({"avx2", 8, 5, avx2<Algorithm, words8>});
    all.push_back({"avx2", 16, doubling_pays ? 9 : never, avx2<Algorithm, words16>});
  }
  if (has_avx512()) {
    all.push_back({"avx512", 4, 2, avx512<Algorithm, words4>});
    all.push_back({"avx512", 8, 5, avx512<Algorithm, words8>});
    all.push_back({"avx512", 16, 9, avx512<Algorithm, words16>});
  }
#endif
  return all;
}

bool kernels_agree(const lane_kernel& kernel, const lane_kernel& reference) {
  constexpr std::size_t blocks = 2;
  std::array<char, lanes_max + blocks * hash_block_bytes> bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(i * 167);
  std::array<chain_words, lanes_max> ours{}, theirs{};
  std::array<lane, lanes_max> streams;
  for (std::size_t i = 0; i < kernel.lanes; ++i) {
    ours[i][0] = theirs[i][0] = static_cast<std::uint32_t>(i);
    streams[i] = {&ours[i], &bytes[i]};
    reference.compress(std::array{lane{&theirs[i], &bytes[i]}}, blocks);
  }
  kernel.compress({streams.data(), kernel.lanes}, blocks);
  return ours == theirs;
}

std::vector<lane_kernel> choose_kernels(lane_algorithm algorithm) {
  const auto all = runnable_kernels(algorithm);
  std::vector<lane_kernel> chosen{all.front()};
  if (algorithm == lane_algorithm::sha256 && has_sha_instructions()) return chosen;
  for (const auto& kernel : all) {
    if (kernel.name != all.back().name || kernel.streams_min > kernel.lanes) continue;
    // The machine that tested this build may have lacked these instructions.
    DUNLIN_ASSERT(kernels_agree(kernel, all.front()));
    chosen.push_back(kernel);
  }
  return chosen;
}

}  // namespace

std::span<const lane_kernel> runnable_kernels(lane_algorithm algorithm) {
  static const auto md5 = find_kernels<rounds::md5>();
  static const auto sha256 = find_kernels<rounds::sha256>();
  return algorithm == lane_algorithm::md5 ? md5 : sha256;
}

std::span<const lane_kernel> preferred_kernels(lane_algorithm algorithm) {
  static const auto md5 = choose_kernels(lane_algorithm::md5);
  static const auto sha256 = choose_kernels(lane_algorithm::sha256);
  return algorithm == lane_algorithm::md5 ? md5 : sha256;
}

const lane_kernel& kernel_for(std::size_t streams, std::span<const lane_kernel> among) {
  const auto* best = &among.front();
  for (const auto& kernel : among)
    if (best->lanes < streams && kernel.streams_min <= streams) best = &kernel;
  return *best;
}

}  // namespace dunlin::crypto
