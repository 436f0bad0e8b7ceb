/// PAGE FILTER: a Bloom filter of page ids, which keeps the bits of one id in one word. It takes
/// two bytes for each page, and errs for about one absent page in 200 when it is full. One thread
/// adds, and any thread asks.
#pragma once

#include "messages/page_digest.hpp"

#include <atomic>
#include <cstdint>
#include <string_view>
#include <vector>

namespace dunlin::extents {

class page_filter {
public:
  explicit page_filter(std::uint64_t pages) : words_(pages / pages_in_a_word + 1) {}

  void add(std::string_view page) {
    const auto hash = page_hash(page);
    words_[word_of(hash)] |= bits_of(hash);
    ++added_;
  }

  bool may_contain(std::string_view page) const {
    const auto hash = page_hash(page);
    return (words_[word_of(hash)] & bits_of(hash)) == bits_of(hash);
  }

  /// These two belong to the thread that adds.
  std::uint64_t added() const { return added_; }
  bool is_full() const { return added_ > words_.size() * pages_in_a_word; }

private:
  static constexpr std::uint64_t pages_in_a_word = 4;

  std::size_t word_of(std::uint64_t hash) const { return (hash >> 32U) * words_.size() >> 32U; }

  static std::uint64_t bits_of(std::uint64_t hash) {
    std::uint64_t bits = 0;
    for (auto count = 0; count < 5; ++count, hash >>= 6U)
      bits |= std::uint64_t{1} << (hash & 63U);
    return bits;
  }

  std::vector<std::atomic<std::uint64_t>> words_;
  std::uint64_t added_ = 0;
};

}  // namespace dunlin::extents
