#include "actors/s3_gateway/hashing/hasher_core.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

void hasher_core::add(std::uint64_t id, const crypto::lane_digest& digest, buffer bytes) {
  pieces_.push_back({id, digest, std::move(bytes)});
}

hasher_core::progress hasher_core::hash_slice() {
  progress made;
  std::vector<crypto::digest_input> slices;
  for (auto& piece : pieces_) {
    if (slices.size() == crypto::lanes_max) break;
    const auto slice = std::string_view(*piece.bytes).substr(piece.hashed, slice_bytes);
    slices.push_back({&piece.digest, slice});
    piece.hashed += slice.size();
    made.bytes += slice.size();
  }
  made.shared_bytes = crypto::update_together(slices, kernels_);
  const auto is_finished = [](const open_piece& one) { return one.hashed == one.bytes->size(); };
  for (const auto& piece : pieces_)
    if (is_finished(piece)) made.finished.push_back({piece.id, piece.digest});
  std::erase_if(pieces_, is_finished);
  return made;
}

}  // namespace dunlin::s3
