#include <gmock/gmock.h>

#include <bit>
#include <random>

#include "actors/store_link/page_format.hpp"
#include "runtime/coding/stripe_core.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/disk/crc32c.hpp"
#include "runtime/extents/page_header.hpp"

namespace dunlin::coding {
namespace {

using ranges = std::vector<fragment_range>;

std::string noise(std::size_t size) {
  std::string bytes(size, '\0');
  std::ranges::generate(
      bytes, [random = std::mt19937(size)]() mutable { return static_cast<char>(random()); });
  return bytes;
}

/// Serves a read from fragments, of which the columns in the mask fail.
result<buffer> serve(stripe_core read, const std::vector<buffer>& fragments, unsigned failing,
                     ec why = ec::not_found) {
  while (!read.outcome())
    for (const auto& one : read.next()) {
      const auto bytes = fragments[one.column]->substr(
          one.offset, one.length > 0 ? one.length : std::string::npos);
      read.on_fetched(
          one, ((failing >> one.column) & 1U) != 0
                   ? result<verified_bytes>(why)
                   : verified_bytes{std::make_shared<const std::string>(bytes), crc32c(bytes)});
    }
  if (!*read.outcome()) return read.outcome()->error();
  return read.outcome()->value().joined();
}

TEST(Codec, SharesTheStripeAndSumsEachBlockOfEachFragment) {
  const code of{4, 2};
  // The trailer begins a block, crosses into the next one, or follows padding.
  for (const std::size_t size : {4 * 65'536UL, 4 * 65'530UL, 600'001UL, 3UL}) {
    const auto stripe = std::make_shared<const std::string>(noise(size));
    const auto fragments = of.encode_shared(stripe);
    EXPECT_EQ(fragments[1].front.data(), &(*stripe)[of.payload_bytes(size)]);
    for (std::size_t column = 0; column < of.width(); ++column) {
      const auto whole = fragments[column].joined();
      EXPECT_TRUE(of.is_fragment(column, *whole));
      EXPECT_EQ(fragments[column].block_sums, extents::block_sums(*whole));
      EXPECT_EQ(fragments[column].crc32c(), crc32c(*whole));
    }
  }
}

TEST(Codec, TheMatrixIsAStoredFormat) {
  const auto fragments = code{4, 2}.encode(*crypto::from_hex("01000000000100000000010000000001"));
  EXPECT_EQ(crypto::hex(fragments[4]->substr(0, 4)), "47a77aba");
  EXPECT_EQ(crypto::hex(fragments[5]->substr(0, 4)), "a747ba7a");
}

TEST(Codec, F3EveryLossUpToTheParityIsSurvivedAndNoOther) {
  for (const auto of : {code{2, 1}, code{4, 2}, code{6, 6}})
    for (const std::size_t size : {1, 7, 1001}) {
      const auto data = noise(size);
      const auto fragments = of.encode(data);
      for (unsigned lost = 1; lost < 1U << of.width(); ++lost) {
        const auto column = std::countr_zero(lost);
        const auto rebuilt = serve(stripe_core(of, column), fragments, lost);
        ASSERT_EQ(rebuilt.has_value(), std::cmp_less_equal(std::popcount(lost), of.parity));
        if (!rebuilt) continue;
        ASSERT_EQ(**rebuilt, *fragments[column]);
        ASSERT_EQ(*serve({of, size, size / 3, size - (size / 3)}, fragments, lost).value(),
                  data.substr(size / 3));
      }
    }
}

TEST(Codec, ARangeAsksOnlyForItsFragmentsUntilOneIsSlow) {
  stripe_core read({4, 2}, 400, 190, 20);
  EXPECT_EQ(read.next(), (ranges{{1, 90, 10}, {2, 0, 10}}));
  EXPECT_EQ(read.next(), ranges());
  read.on_slow();
  EXPECT_EQ(read.next(), (ranges{{0}, {3}, {4}, {5}}));
}

TEST(Codec, AReadHandsOnTheBuffersOfItsFragments) {
  const code of{4, 2};
  const auto fragments = of.encode(noise(400));
  stripe_core read(of, 400, 0, 400);
  for (const auto& one : read.next())
    read.on_fetched(one, verified_bytes{fragments[one.column], crc32c(*fragments[one.column])});
  EXPECT_EQ(read.next(), ranges());
  const auto& slices = read.outcome()->value().slices();
  ASSERT_EQ(slices.size(), 4U);
  for (std::size_t column = 0; column < 4; ++column) {
    EXPECT_EQ(slices[column].owner, fragments[column]);
    EXPECT_EQ(slices[column].bytes, fragments[column]->substr(0, 100));
  }
}

TEST(Codec, WrongFragmentsNeverBecomeData) {
  const code of{4, 2};
  const auto data = noise(400);
  auto fragments = of.encode(data);
  fragments[1] = fragments[2];
  EXPECT_EQ(*serve({of, 400, 0, 400}, fragments, 1).value(), data);
  fragments[1] = of.encode(noise(399))[1];
  EXPECT_EQ(serve({of, 400, 0, 400}, fragments, 1).error(), ec::damaged);
}

TEST(Codec, SilenceIsNotTakenForAbsence) {
  const code of{4, 2};
  EXPECT_EQ(serve({of, 400, 0, 400}, of.encode(noise(400)), 7, ec::timed_out).error(),
            ec::unavailable);
  EXPECT_EQ(serve({of, 400, 0, 400}, of.encode(noise(400)), 7).error(), ec::not_found);
}

TEST(ExternalPage, EachRangeIsVerified) {
  const auto data = noise(200'000), stored = classes::with_checksums("page", data);
  for (const std::size_t offset : {0, 65'535, 65'536, 199'999}) {
    const auto length = data.size() - offset;
    const auto sent = stored.substr(std::stoul(classes::stored_range(offset, length)));
    EXPECT_EQ(*classes::verified_range("page", sent, offset, length), data.substr(offset));
    EXPECT_FALSE(classes::verified_range("other", sent, offset, length));
    EXPECT_FALSE(classes::verified_range("page", sent.substr(0, sent.size() - 1), offset, length));
  }
  EXPECT_FALSE(classes::verified_range("page", stored, 65'536, 10))
      << "the store has ignored the range";
}

}  // namespace
}  // namespace dunlin::coding
