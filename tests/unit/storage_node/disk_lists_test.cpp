// Questions about many pages on a node with several disks, also while some of them hang.
#include "tests/unit/storage_node/disk_server.hpp"

namespace dunlin::disk_lists_test {

using namespace std::chrono_literals;

class DiskLists : public ::testing::Test {
protected:
  DiskLists() {
    it.start(std::vector<disk_server::wanted>(4));
    it.fill(400);
  }

  auto ask(const v1::ListPages& wish) { return it.send<v1::ListPagesReply>(it.service.node, wish); }

  /// Returns the numbers of all listed pages.
  std::vector<std::size_t> listed(v1::ListPages wish) {
    std::vector<std::size_t> all;
    for (auto more = true; more;) {
      const auto reply = ask(wish)->value().value();
      EXPECT_LE(static_cast<std::uint32_t>(reply.pages_size()), wish.items_max());
      for (const auto& one : reply.pages()) {
        all.push_back(*page_distance(it.page(0), one.page()));
        wish.set_after(one.page());
      }
      more = reply.truncated();
    }
    return all;
  }

  static v1::ListPages in_parts_of(std::uint32_t items_max) {
    v1::ListPages wish;
    wish.set_items_max(items_max);
    return wish;
  }

  disk_server it;
};

TEST_F(DiskLists, HaveEveryPageOnceAndInOrderHoweverThePagesAreSpread) {
  std::vector<std::size_t> kept;
  for (std::size_t number = 0; number < 400; ++number)
    if (number < 300 && !it.lies_on(1, number))
      it.free(number);
    else
      kept.push_back(number);
  for (const auto items_max : {1U, 7U, 60U, 1000U})
    EXPECT_EQ(listed(in_parts_of(items_max)), kept) << items_max;
  auto wish = in_parts_of(60);
  wish.set_last(it.page(350));
  std::erase_if(kept, [](auto number) { return number > 350; });
  EXPECT_EQ(listed(wish), kept);
}

TEST_F(DiskLists, AreCompleteOrRefusedWhilePagesMove) {
  it.uses_sqlite = true;
  it.drives[1].delay = 40ms;
  it.start({{}, {.drains = true}, {}, {}});
  auto refused = 0, complete = 0;
  std::vector<disk_server::answer<v1::ListPagesReply>> answers;
  for (auto round = 0; round < 40; ++round, it.run_for(5ms))
    answers.push_back(ask(in_parts_of(1000)));
  it.run_for(3s);
  ASSERT_EQ(it.pages_on(1), 0U);
  for (const auto& one : answers) {
    const auto& reply = one->value();
    ++(reply ? complete : refused);
    EXPECT_TRUE(reply ? reply->pages_size() == 400 : reply.error() == ec::unavailable);
  }
  EXPECT_GT(refused, 0) << "no list has met a move";
  EXPECT_GT(complete, 0);
}

TEST_F(DiskLists, FailWhileADiskHangs) {
  it.hang(2);
  v1::ListPages digests;
  digests.set_ranges(true);
  EXPECT_TRUE(it.is_done(ask(digests)));
  const auto first = ask(in_parts_of(100));
  it.run_for(5s);
  EXPECT_EQ(first->value().error(), ec::unavailable);
  EXPECT_EQ(ask(in_parts_of(100))->value().error(), ec::unavailable) << "it waits no longer";
  it.hang(2, false);
  it.run_for(1s);
  EXPECT_EQ(listed(in_parts_of(100)).size(), 400U);
}

TEST_F(DiskLists, APageOnAHangingDiskIsUnknownAndNotAbsent) {
  const auto other = it.page(it.first_page_on(3));
  v1::ListPages wish;
  for (const auto& page : {it.page(it.first_page_on(2)), it.page(1000), other})
    wish.add_sums_of(page);
  const auto sums = it.pool->store_of(3)->sums_of(other).value();
  it.hang(2);
  const auto answer = ask(wish);
  it.run_for(5s);
  const auto reply = answer->value().value();
  EXPECT_EQ(std::vector(reply.sums().begin(), reply.sums().end()),
            (std::vector<std::uint64_t>{0, 0, sums}));
  EXPECT_EQ(std::vector(reply.absent().begin(), reply.absent().end()), std::vector{1U});
}

TEST_F(DiskLists, TheRouterKeepsALimitedNumberOfWritesWhenAllDisksHang) {
  for (std::size_t place = 0; place < 4; ++place)
    it.hang(place);
  const auto bytes = it.content(0, 4U << 20U);
  std::vector<disk_server::answer<accepted>> answers;
  for (std::size_t number = 1000; number < 1500; ++number, it.run_for(100ms))
    answers.push_back(
        it.send<accepted>(it.service.writer, store_page{{it.page(number), 0, {}, bytes}}));
  it.run_for(10s);
  std::size_t kept = 0;
  for (const auto& one : answers) {
    kept += one->has_value() ? 0 : 1;
    EXPECT_TRUE(!one->has_value() || (*one)->error() == ec::overloaded);
  }
  EXPECT_EQ(kept, 4U * 32U) << "each disk's queue takes 128 MiB";
}

TEST_F(DiskLists, ADiskThatIsNotMarkedSlowHasMoreReaders) {
  it.options.fast_readers = 8;
  it.start({{}, {.slow = true}});
  EXPECT_EQ(it.service.disks[0].readers.size(), 8U);
  EXPECT_EQ(it.service.disks[1].readers.size(), 2U);
}

}  // namespace dunlin::disk_lists_test
