#include "runtime/extents/disk_pool.hpp"

#include "messages/page_id.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/simulation/sim_disk.hpp"
#include "runtime/storage/sqlite_store.hpp"

#include <gtest/gtest.h>

#include <deque>

using namespace dunlin;
using namespace dunlin::extents;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t short_page = 40'000, long_page = 300'000;
constexpr std::uint64_t mebibyte = 1U << 20U;

struct wanted_disk {
  std::uint64_t bytes_max = 0;
  bool slow = false;
  bool drains = false;
};

class machine {
public:
  explicit machine(std::uint64_t seed = 1) : random_{seed} {
    for (std::uint64_t i = 0; i < 3; ++i)
      disks.emplace_back(seed * 3 + i);
  }

  /// After a power failure, as a file with these disks says.
  void start(const std::vector<wanted_disk>& file) {
    pool.reset();
    std::vector<pool_disk> all;
    for (std::size_t place = 0; const auto& one : file) {
      disks[place].crash();
      all.push_back({std::to_string(place), one.slow, one.drains,
                     [this, place, one] { return open(place, one.bytes_max); }});
      ++place;
    }
    pool = std::make_unique<disk_pool>(std::move(all), 64 * mebibyte);
  }

  static std::string page(std::size_t number) { return page_at(std::string(16, 'p'), number); }

  void write(std::size_t pages, std::size_t length) {
    for (; pages > 0; --pages) {
      written_.push_back(std::make_shared<const std::string>(random_.bytes(length)));
      ASSERT_TRUE(pool->append({page(written_.size() - 1), 0, {}, written_.back()}));
    }
    ASSERT_TRUE(pool->sync());
  }

  void tend(std::chrono::milliseconds span) {
    for (const auto end = now_ + span; now_ < end;)
      now_ += pool->tend(now_).value_or(span);
  }

  std::uint64_t pages_on(std::size_t place) const { return pool->status().disks.at(place).pages; }

  void expect_all_once() const {
    EXPECT_EQ(pool->held(), written_.size());
    EXPECT_EQ(pool->list(0, "", 1000)->size(), written_.size());
    for (std::size_t i = 0; i < written_.size(); ++i) {
      const auto read = pool->read(page(i), 0, 0);
      ASSERT_TRUE(read && *read->bytes == *written_[i]) << "page " << i;
    }
  }

  std::deque<simulation::sim_disk> disks;

private:
  opened_disk open(std::size_t place, std::uint64_t bytes_max) {
    auto index = sqlite_store::open(disks[place], "index.sqlite");
    if (!index) return {nullptr, "no index"};
    auto store = extent_store::open(disks[place], std::move(*index), clock_, random_,
                                    {.bytes_max = bytes_max});
    if (!store) return {nullptr, "no extents"};
    return {std::move(*store)};
  }

  crypto::system_wall_clock clock_;
  crypto::seeded_random random_;
  std::vector<buffer> written_;
  std::chrono::milliseconds now_{};

public:
  std::unique_ptr<disk_pool> pool;  // last: it ends first
};

}  // namespace

TEST(DiskPool, F2ShortPagesGoToTheFastDiskAndLongOnesToTheSlow) {
  machine it;
  it.start({{}, {.slow = true}});
  it.write(5, short_page);
  it.write(3, long_page);
  it.tend(30s);
  EXPECT_EQ(it.pages_on(0), 5U);
  EXPECT_EQ(it.pages_on(1), 3U);
  it.expect_all_once();
}

TEST(DiskPool, F5ADiskThatFillsUpTakesTheWriteAndMakesRoomAfterwards) {
  machine it;
  it.start({{.bytes_max = 2 * mebibyte}, {.slow = true}});
  it.write(45, short_page);
  EXPECT_EQ(it.pages_on(0), 45U);
  it.pool->note_use(machine::page(0));
  it.tend(30s);
  EXPECT_EQ(it.pages_on(0), 36U);  // seven tenths
  it.expect_all_once();
  it.disks[1].set_fault([](auto, const auto&) { return ec::io_error; });
  EXPECT_TRUE(it.pool->read(machine::page(0), 0, 0)) << "what is read stays on the fast disk";
  EXPECT_FALSE(it.pool->read(machine::page(1), 0, 0));
}

TEST(DiskPool, F19APageThatIsReadOftenMovesToTheFastDisk) {
  machine it;
  it.start({{}, {.slow = true}});
  it.write(4, long_page);
  for (int i = 0; i < 4; ++i)
    it.pool->note_use(machine::page(2));
  it.pool->note_use(machine::page(3));
  it.tend(5s);
  EXPECT_EQ(it.pages_on(0), 1U);
  it.expect_all_once();
}

TEST(DiskPool, F19ANewDiskIsFilledUntilBothAreAboutEven) {
  machine it;
  it.start({{.bytes_max = 8 * mebibyte}});
  it.write(160, short_page);
  it.start({{.bytes_max = 8 * mebibyte}, {.bytes_max = 8 * mebibyte}});
  it.tend(60s);
  EXPECT_NEAR(static_cast<double>(it.pages_on(1)), 70, 3);
  const auto moved = it.pool->status().disks[0].moved_bytes;
  it.tend(120s);
  EXPECT_EQ(it.pool->status().disks[0].moved_bytes + it.pool->status().disks[1].moved_bytes, moved);
  it.expect_all_once();
}

TEST(DiskPool, ADrainLosesNothingWhereverThePowerFails) {
  for (std::uint64_t call = 1; call < 120; ++call) {
    SCOPED_TRACE("call and seed " + std::to_string(call));
    machine it{call};
    it.start({{}, {}});
    it.write(12, short_page);
    it.start({{}, {.drains = true}});
    it.disks[call % 2].crash_after(call / 2 + 1);
    it.tend(2s);
    it.start({{}, {.drains = true}});
    it.tend(20s);
    EXPECT_EQ(it.pages_on(1), 0U);
    it.expect_all_once();
  }
}

TEST(DiskPool, ADiskThatFailsIsLeftOutAndUsedWhenItIsBack) {
  machine it;
  it.start({{}, {.slow = true}});
  it.write(3, long_page);
  it.disks[1].set_fault([](auto, const auto&) { return ec::io_error; });
  const auto lost = new_page{machine::page(0), 0, {}, std::make_shared<std::string>("x")};
  for (int i = 0; i < 3; ++i)
    EXPECT_FALSE(it.pool->append(lost));
  EXPECT_EQ(it.pool->losses(), 1U);
  EXPECT_TRUE(it.pool->status().disks[1].away);
  EXPECT_FALSE(it.pool->index_failure());
  it.write(2, long_page);
  EXPECT_EQ(it.pool->held(), 2U);
  it.disks[1].set_fault(nullptr);
  it.tend(60s);
  it.expect_all_once();
}
