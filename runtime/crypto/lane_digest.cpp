#include "runtime/crypto/lane_digest.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::crypto {

namespace {

constexpr chain_words md5_start{0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
constexpr chain_words sha256_start{0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                   0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};

/// MD5 writes numbers with the lowest byte first, and SHA-256 with the highest.
void write_number(char* to, std::uint64_t number, std::size_t bytes, lane_algorithm algorithm) {
  for (std::size_t i = 0; i < bytes; ++i)
    to[algorithm == lane_algorithm::md5 ? i : bytes - 1 - i] = static_cast<char>(number >> 8 * i);
}

}  // namespace

lane_digest::lane_digest(lane_algorithm algorithm)
    : algorithm_(algorithm), chain_(algorithm == lane_algorithm::md5 ? md5_start : sha256_start) {}

void lane_digest::compress(std::string_view blocks) {
  if (blocks.empty()) return;
  const auto& openssl = preferred_kernels(algorithm_).front();
  openssl.compress(std::array{lane{&chain_, blocks.data()}}, blocks.size() / hash_block_bytes);
}

std::string_view lane_digest::take_edges(std::string_view bytes) {
  const auto held = length_ % hash_block_bytes;
  length_ += bytes.size();
  if (held > 0) {
    const auto taken = bytes.copy(unfinished_.data() + held, hash_block_bytes - held);
    if (held + taken < hash_block_bytes) return {};
    bytes.remove_prefix(taken);
    compress({unfinished_.data(), hash_block_bytes});
  }
  const auto whole = bytes.size() - bytes.size() % hash_block_bytes;
  bytes.copy(unfinished_.data(), hash_block_bytes, whole);
  return bytes.substr(0, whole);
}

void lane_digest::update(std::string_view bytes) { compress(take_edges(bytes)); }

std::string lane_digest::finish() {
  // The padding is one set bit, zeros, and the length in bits at the end of a block.
  constexpr std::size_t length_bytes = 8;
  std::array<char, hash_block_bytes + length_bytes> padding{'\x80'};
  const auto before_length = hash_block_bytes - (length_ + length_bytes) % hash_block_bytes;
  write_number(&padding[before_length], length_ * 8, length_bytes, algorithm_);
  update({padding.data(), before_length + length_bytes});
  std::string raw(algorithm_ == lane_algorithm::md5 ? 16 : 32, '\0');
  for (std::size_t word = 0; word < raw.size() / 4; ++word)
    write_number(&raw[4 * word], chain_[word], 4, algorithm_);
  *this = lane_digest(algorithm_);
  return raw;
}

std::size_t update_together(std::span<const digest_input> inputs,
                            std::span<const lane_kernel> kernels) {
  std::vector<digest_input> open;
  open.reserve(inputs.size());
  for (const auto& input : inputs)
    if (const auto blocks = input.digest->take_edges(input.bytes); !blocks.empty())
      open.push_back({input.digest, blocks});

  std::size_t shared_bytes = 0;
  while (!open.empty()) {
    const auto& kernel = kernel_for(open.size(), kernels);
    const auto group = std::span(open).first(std::min(kernel.lanes, open.size()));
    std::array<lane, lanes_max> streams;
    auto shortest = group.front().bytes.size();
    for (std::size_t i = 0; i < group.size(); ++i) {
      streams[i] = {&group[i].digest->chain_, group[i].bytes.data()};
      shortest = std::min(shortest, group[i].bytes.size());
    }
    kernel.compress({streams.data(), group.size()}, shortest / hash_block_bytes);
    for (auto& input : group)
      input.bytes.remove_prefix(shortest);
    if (group.size() > 1) shared_bytes += group.size() * shortest;
    std::erase_if(open, [](const digest_input& input) { return input.bytes.empty(); });
  }
  return shared_bytes;
}

}  // namespace dunlin::crypto
