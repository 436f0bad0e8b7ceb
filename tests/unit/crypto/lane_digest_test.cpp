#include "runtime/crypto/lane_digest.hpp"
#include "runtime/crypto/hash.hpp"

#include <gtest/gtest.h>

#include <random>
#include <vector>

namespace dunlin::crypto {

namespace {

class LaneDigest : public testing::TestWithParam<lane_algorithm> {
protected:
  /// Each stream has an allocation of its exact size, so a sanitizer sees a read beyond its end.
  std::vector<char> random_stream(std::size_t size) {
    std::vector<char> bytes(size);
    for (auto& byte : bytes)
      byte = static_cast<char>(dice());
    return bytes;
  }
  static std::string_view view(const std::vector<char>& bytes) {
    return {bytes.data(), bytes.size()};
  }
  static std::string by_openssl(std::string_view bytes) {
    return GetParam() == lane_algorithm::md5 ? md5::of(bytes) : sha256::of(bytes);
  }

  std::mt19937 dice{78};
};

}  // namespace

TEST_P(LaneDigest, AgreesWithOpenSslForEveryKernelLengthAndNumberOfStreams) {
  for (auto kernel : runnable_kernels(GetParam())) {
    kernel.streams_min = 1;
    for (std::size_t count = 1; count <= kernel.lanes + 1; ++count)
      for (std::size_t size = 0; size <= 4 * hash_block_bytes + 1; ++size) {
        std::vector<lane_digest> digests(count, lane_digest(GetParam()));
        std::vector<std::vector<char>> streams(count);
        std::vector<digest_input> inputs;
        for (std::size_t i = 0; i < count; ++i)
          inputs.push_back({&digests[i], view(streams[i] = random_stream(size))});
        update_together(inputs, {&kernel, 1});
        for (std::size_t i = 0; i < count; ++i)
          ASSERT_EQ(digests[i].finish(), by_openssl(view(streams[i])))
              << kernel.name << " with " << kernel.lanes << " lanes, stream " << i << " of "
              << count << ", " << size << " bytes";
      }
  }
}

TEST_P(LaneDigest, MovesBetweenKernelsWithPiecesOfUnequalLengths) {
  const auto kernels = runnable_kernels(GetParam());
  for (unsigned seed = 1; seed <= 100; ++seed) {
    dice.seed(seed);
    std::vector<lane_digest> digests(1 + dice() % 40, lane_digest(GetParam()));
    std::vector<std::string> wholes(digests.size());
    for (int step = 0; step < 6; ++step) {
      std::vector<std::vector<char>> pieces(digests.size());
      std::vector<digest_input> inputs;
      for (std::size_t i = 0; i < digests.size(); ++i) {
        pieces[i] = random_stream(dice() % (dice() % 2 == 0 ? 70 : 2000));
        wholes[i] += view(pieces[i]);
        if (dice() % 8 == 0)
          digests[i].update(view(pieces[i]));
        else
          inputs.push_back({&digests[i], view(pieces[i])});
      }
      update_together(inputs, step % 2 == 0 ? preferred_kernels(GetParam())
                                            : kernels.subspan(dice() % kernels.size(), 1));
    }
    for (std::size_t i = 0; i < digests.size(); ++i)
      ASSERT_EQ(digests[i].finish(), by_openssl(wholes[i])) << "seed " << seed << ", stream " << i;
  }
}

TEST_P(LaneDigest, CountsMoreThanFourBillionBitsAndThenStartsAnew) {
  const auto piece = random_stream((1 << 20) + 1);
  lane_digest ours(GetParam());
  auto theirs = GetParam() == lane_algorithm::md5 ? digest(md5()) : digest(sha256());
  for (int i = 0; i < 512; ++i) {
    ours.update(view(piece));
    theirs.update(view(piece));
  }
  EXPECT_EQ(ours.finish(), theirs.finish());
  EXPECT_EQ(ours.finish(), by_openssl(""));
}

TEST_P(LaneDigest, LeavesALoneStreamToOpenSsl) {
  EXPECT_EQ(kernel_for(1, preferred_kernels(GetParam())).name, "openssl");
}

INSTANTIATE_TEST_SUITE_P(Algorithms, LaneDigest,
                         testing::Values(lane_algorithm::md5, lane_algorithm::sha256),
                         [](const auto& run) {
                           return run.param == lane_algorithm::md5 ? "Md5" : "Sha256";
                         });

TEST(LaneKernels, TheNarrowestThatHoldsTheStreamsAndPaysIsChosen) {
  const std::vector<lane_kernel> kernels{{"", 1, 1}, {"", 4, 3}, {"", 8, 6}};
  std::vector<std::size_t> lanes;
  for (std::size_t streams = 1; streams <= 9; ++streams)
    lanes.push_back(kernel_for(streams, kernels).lanes);
  EXPECT_EQ(lanes, (std::vector<std::size_t>{1, 1, 4, 4, 4, 8, 8, 8, 8}));
}

}  // namespace dunlin::crypto
