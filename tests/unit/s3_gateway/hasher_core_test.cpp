#include "actors/s3_gateway/hashing/hasher_core.hpp"
#include "runtime/crypto/hash.hpp"

#include <gtest/gtest.h>

#include <map>

namespace dunlin::s3::test {

namespace {

class HasherCore : public testing::Test {
protected:
  static constexpr auto slice = hasher_core::slice_bytes;

  void add(std::uint64_t id, std::size_t size) {
    pieces[id] = std::make_shared<const std::string>(size, static_cast<char>(id));
    core.add(id, crypto::lane_digest(), pieces[id]);
  }
  /// Hashes one slice, and checks and returns the pieces that it finishes.
  std::vector<std::uint64_t> finish_slice() {
    last = core.hash_slice();
    std::vector<std::uint64_t> ids;
    for (auto& piece : last.finished) {
      EXPECT_EQ(piece.digest.finish(), crypto::md5::of(*pieces.at(piece.id))) << piece.id;
      EXPECT_EQ(pieces.at(piece.id).use_count(), 1);
      ids.push_back(piece.id);
    }
    return ids;
  }

  hasher_core core{crypto::preferred_kernels(crypto::lane_algorithm::md5)};
  std::map<std::uint64_t, buffer> pieces;
  hasher_core::progress last;
};

}  // namespace

TEST_F(HasherCore, BeginsALonePieceAtOnceAndLetsOthersJoinIt) {
  add(1, 3 * slice);
  EXPECT_TRUE(finish_slice().empty());
  EXPECT_EQ(last.bytes, slice);
  EXPECT_EQ(last.shared_bytes, 0u);
  add(2, slice);
  add(3, slice + 1);
  add(4, 2 * slice);
  EXPECT_EQ(finish_slice(), std::vector<std::uint64_t>{2});
  EXPECT_EQ(last.shared_bytes, 4 * slice);
  EXPECT_EQ(finish_slice(), (std::vector<std::uint64_t>{1, 3, 4}));
  EXPECT_TRUE(core.is_idle());
}

TEST_F(HasherCore, TakesTheOldestPiecesWhateverKernelsItHas) {
  const auto all = crypto::preferred_kernels(crypto::lane_algorithm::md5);
  for (const auto kernels : {all, all.first(1)}) {
    core = hasher_core(kernels);
    for (std::uint64_t id = 0; id < crypto::lanes_max + 2; ++id)
      add(id, 1000 + 50 * id);
    EXPECT_EQ(finish_slice().size(), crypto::lanes_max);
    EXPECT_EQ(finish_slice(),
              (std::vector<std::uint64_t>{crypto::lanes_max, crypto::lanes_max + 1}));
  }
}

}  // namespace dunlin::s3::test
