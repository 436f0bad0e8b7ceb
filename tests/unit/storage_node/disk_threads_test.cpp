// Each disk of a node works, fails and hangs by itself.
#include "tests/unit/storage_node/disk_server.hpp"

namespace dunlin {
namespace disk_threads_test {

using namespace std::chrono_literals;
using file = std::vector<disk_server::wanted>;

/// Returns how many requests the clients finish in two seconds, if each sync and read takes 50 ms.
template <class Request>
std::size_t finished_with(std::size_t disks, std::size_t count, Request request) {
  disk_server it;
  it.start(file(disks));
  it.fill(600);
  for (auto& one : it.drives)
    one.delay = 50ms;
  it.apply_delays();
  std::size_t sent = 0, finished = 0;
  std::vector<decltype(request(it, 0))> clients;
  while (clients.size() < count)
    clients.push_back(request(it, sent++));
  for (auto step = 0; step < 200; ++step) {
    it.run_for(10ms);
    for (auto& one : clients)
      if (one->has_value()) {
        finished += it.is_done(one) ? 1 : 0;
        one = request(it, sent++);
      }
  }
  return finished;
}

TEST(DiskThreads, TwelveDisksServeEightTimesTheReadsOfOne) {
  const auto read = [](disk_server& it, std::size_t number) { return it.read(number % 600); };
  const auto one = finished_with(1, 64, read);
  EXPECT_EQ(one, 80U);
  EXPECT_GE(finished_with(12, 64, read), 8 * one);
}

TEST(DiskThreads, TwelveDisksTakeNoFewerWritesThanOne) {
  const auto write = [](disk_server& it, std::size_t number) { return it.write(600 + number); };
  // The clients cannot fill a batch, whose sync would take no virtual time.
  const auto one = finished_with(1, 30, write);
  EXPECT_GT(one, 500U);
  EXPECT_GE(finished_with(12, 30, write), one);
}

TEST(DiskThreads, APageAsksOnlyTheIndexOfItsOwnDisk) {
  const auto look_ups_with = [](std::size_t disks) {
    disk_server it;
    it.start(file(disks));
    for (auto& one : it.drives)
      one.look_ups = 0;
    it.fill(240);
    for (std::size_t number = 0; number < 480; ++number)
      EXPECT_EQ(it.is_done(it.read(number)), number < 240);
    std::uint64_t all = 0;
    for (const auto& one : it.drives)
      all += one.look_ups;
    return all;
  };
  EXPECT_EQ(look_ups_with(12), look_ups_with(1));
}

TEST(DiskThreads, APageLiesOnTheFirstDiskThatItsIdNames) {
  disk_server it;
  it.start(file(12));
  it.fill(240);
  for (std::size_t number = 0; number < 240; ++number)
    EXPECT_TRUE(it.lies_on(extents::disk_order(12, page_hash(it.page(number)))[0], number));
}

TEST(DiskThreads, AFullFilterIsRenewedAndMissesNoPage) {
  disk_server it;
  it.uses_sqlite = true;
  it.start(file(1));
  const auto store = it.pool->store_of(0);
  const auto add = [&](std::size_t from, std::size_t end) {
    for (auto number = from; number < end; ++number)
      ASSERT_TRUE(store->append({it.page(number), 0, {}, it.content(number, 1)}));
    ASSERT_TRUE(store->sync());
  };
  const auto passing = [&](std::size_t from, std::size_t end) {
    std::size_t count = 0;
    for (auto number = from; number < end; ++number)
      count += store->may_hold(it.page(number)) ? 1 : 0;
    return count;
  };
  for (std::size_t from = 1000; from < 35'000; from += 1000)
    add(from, from + 1000);
  const auto errors = passing(100'000, 200'000);
  EXPECT_LT(errors, 1000U);
  it.run_for(1010ms);
  add(0, 1000);  // the renewal has passed their ids
  it.run_for(1s);
  EXPECT_EQ(passing(0, 35'000), 35'000U);
  EXPECT_LT(passing(100'000, 200'000), errors / 2);
}

class HangingDisk : public ::testing::Test {
protected:
  HangingDisk() {
    it.start(file(4));
    it.fill(100);
    for (std::size_t number = 0; number < 100; ++number)
      (it.lies_on(2, number) ? own : others).push_back(number);
  }

  disk_server it;
  std::vector<std::size_t> own, others;  ///< the pages of disk 2, and the rest
};

TEST_F(HangingDisk, DelaysOnlyTheReadsOfItsOwnPages) {
  it.hang(2);
  for (std::size_t count = 0; count < 600; ++count)
    EXPECT_FALSE(it.is_done(it.read(own[count % own.size()])));
  for (const auto number : others)
    EXPECT_TRUE(it.is_done(it.read(number)));
  EXPECT_EQ(it.read(1000)->value().error(), ec::not_found);
  it.run_for(10s);
  EXPECT_EQ(it.read(own[0])->value().error(), ec::timed_out);
  it.hang(2, false);
  EXPECT_TRUE(it.is_done(it.read(own[0])));
}

TEST_F(HangingDisk, GetsOneNewPageAndNoMore) {
  it.hang(2);
  std::size_t waiting = 0;
  for (std::size_t number = 100; number < 300; ++number)
    waiting += it.is_done(it.write(number)) ? 0 : 1;
  EXPECT_EQ(waiting, 1U);
  it.hang(2, false);
  it.expect_all_once();
}

TEST_F(HangingDisk, DelaysOnlyTheFreesOfItsOwnPages) {
  it.hang(2);
  for (std::size_t count = 0; count < 300; ++count)
    EXPECT_FALSE(it.is_done(it.free(own[0])));
  EXPECT_TRUE(it.is_done(it.free(others[0])));
  EXPECT_FALSE(it.is_done(it.free(0, 100)));
  EXPECT_TRUE(it.time.run_until([&] { return it.pool->held() == own.size(); }, 5s));
}

TEST_F(HangingDisk, APageThatIsWrittenAgainMeanwhileEndsUpOnOneDisk) {
  it.hang(2);
  const auto first = it.write(own[0]);
  it.run_for(2s);
  EXPECT_TRUE(it.is_done(first));
  EXPECT_TRUE(it.is_done(it.write(own[1]))) << "the disk is not asked again";
  EXPECT_EQ(it.pool->list(0, "", 1000)->size(), 100U) << "two copies are one replica";
  it.run_for(10s);
  it.hang(2, false);
  it.run_for(2s);
  it.expect_all_once();
}

TEST_F(HangingDisk, DelaysOnlyItsOwnPagesWhileItOpens) {
  it.hang(2);
  it.start(file(4));
  it.run_for(2s);
  for (const auto number : others)
    EXPECT_TRUE(it.is_done(it.read(number)));
  it.fill(20);
  EXPECT_EQ(it.read(own[0])->value().error(), ec::unavailable) << "it is not known to be missing";
  const auto freed = it.free(own[0]);
  EXPECT_EQ(freed->value().error(), ec::unavailable);
  const auto status = it.send<v1::StorageStatus>(it.service.node, v1::GetStorageStatus());
  EXPECT_EQ(status->value()->disks(2).state(), "opening");
  it.hang(2, false);
  it.expect_all_once();
}

TEST_F(HangingDisk, DoesNotStopTheDrainOfAnother) {
  for (auto& one : it.drives)
    one.delay = 10ms;
  it.options.routing.moved_bytes_per_second = 100;
  it.start({{.drains = true}, {.drains = true}, {.drains = true}, {}});
  it.hang(2);
  it.run_for(5min);
  EXPECT_EQ(it.pages_on(0) + it.pages_on(1), 0U);
  it.hang(2, false);
  it.run_for(5min);
  it.expect_all_once();
}

TEST_F(HangingDisk, KeepsOnlyThePagesThatWereMovingToIt) {
  it.start({{}, {.drains = true}, {.drains = true}, {.drains = true}});
  it.run_for(5s);
  for (auto& one : it.drives)
    one.delay = 10ms;
  it.start({{.drains = true}, {}, {}, {}});
  it.hang(2);
  it.run_for(20s);
  EXPECT_GT(it.pages_on(0), 0U);
  EXPECT_LE(it.pages_on(0), 32U) << "one step";
  const auto moving = it.first_page_on(0);
  const auto read = it.read(moving);
  it.run_for(10ms);
  EXPECT_TRUE(it.is_done(read));
  const auto freed = it.free(moving);
  it.lengths.erase(moving);
  it.hang(2, false);
  it.run_for(20s);
  EXPECT_TRUE(it.is_done(freed));
  it.expect_all_once();
}

TEST(DiskThreads, AFailedSyncFailsOnlyThePagesOfItsDisk) {
  disk_server it;
  it.start(file(4));
  it.fill(40);
  for (auto& one : it.drives)
    one.delay = 10ms;
  it.apply_delays();
  // The first sync takes one page, and the second takes the rest.
  it.drives[2].fails = [syncs = 0](auto call) mutable {
    return call == simulation::disk_call::sync && ++syncs == 2;
  };
  std::map<std::size_t, disk_server::answer<accepted>> writes;
  for (std::size_t number = 40; number < 80; ++number)
    writes[number] = it.write(number);
  const auto before = it.pages_on(2);
  it.run_for(20ms);
  for (const auto& [number, written] : writes)
    if (!it.is_done(written)) it.lengths.erase(number);
  EXPECT_NEAR(static_cast<double>(it.lengths.size()), 70, 3);
  EXPECT_EQ(it.pages_on(2), before + 1);
  it.expect_all_once();
}

TEST(DiskThreads, EachDiskIsScrubbedWhileAnotherHangs) {
  disk_server it;
  it.options.scrubbing.interval = 100s;
  it.start(file(4));
  it.fill(100);
  it.hang(0);
  std::vector<std::uint64_t> before;
  for (const auto& one : it.drives)
    before.push_back(one.bytes.counted().reads);
  it.run_for(100s);
  for (std::size_t place = 1; place < 4; ++place) {
    const auto reads = it.drives[place].bytes.counted().reads - before[place];
    const auto pages = reads / 3;  // the bytes, and the header before and after them
    EXPECT_GE(pages, it.pages_on(place));
    EXPECT_LE(pages, it.pages_on(place) + 4);
  }
}

}  // namespace disk_threads_test
}  // namespace dunlin
