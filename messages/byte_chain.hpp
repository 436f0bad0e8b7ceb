/// BYTE CHAIN: bytes that lie in several shared buffers, so that nobody has to copy them into one.
#pragma once

#include "messages/vocabulary.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace dunlin {

class byte_chain {
public:
  struct slice {
    buffer owner;
    std::string_view bytes;  ///< a part of the owner, and never empty
  };

  byte_chain() = default;
  /// Null counts as empty.
  explicit byte_chain(const buffer& whole) {
    if (whole) append({whole, *whole});
  }

  void append(slice more) {
    if (!more.bytes.empty()) slices_.push_back(std::move(more));
  }

  const std::vector<slice>& slices() const { return slices_; }
  bool empty() const { return slices_.empty(); }

  std::size_t size() const {
    std::size_t sum = 0;
    for (const auto& one : slices_)
      sum += one.bytes.size();
    return sum;
  }

  /// Removes the first `count` bytes, or all if there are fewer, and returns them.
  byte_chain take(std::size_t count) {
    byte_chain front;
    for (auto& one : slices_) {
      const auto part = std::min(count, one.bytes.size());
      front.append({one.owner, one.bytes.substr(0, part)});
      one.bytes.remove_prefix(part);
      count -= part;
    }
    std::erase_if(slices_, [](const slice& one) { return one.bytes.empty(); });
    return front;
  }

  bool is_one_buffer() const {
    return slices_.size() == 1 && slices_[0].bytes.size() == slices_[0].owner->size();
  }

  /// Copies the bytes, unless they are one buffer already. The result is never null.
  buffer joined() const {
    if (is_one_buffer()) return slices_[0].owner;
    auto all = std::make_shared<std::string>();
    all->reserve(size());
    for (const auto& one : slices_)
      all->append(one.bytes);
    return all;
  }

private:
  std::vector<slice> slices_;
};

}  // namespace dunlin
