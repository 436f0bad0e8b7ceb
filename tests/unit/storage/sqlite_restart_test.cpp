// A log that starts over while a checkpoint begins: what SQLite calls the WAL-reset bug
// (https://www.sqlite.org/wal.html).
#include "runtime/simulation/sim_disk.hpp"
#include "runtime/storage/sqlite_connection.hpp"

#include <gtest/gtest.h>

#include <functional>

namespace dunlin {
namespace {

constexpr int writer_lock = 0, checkpoint_lock = 1;

/// Stops a checkpoint of one connection when it has read the head of the log's index and before it
/// uses it. SQLite calls nobody between the two, unless it meets a head that is being written: then
/// it takes the writer's lock to look again, and gives it back. So its first look finds such a one.
class stopped_checkpoint {
public:
  stopped_checkpoint(sqlite_connection& of, std::function<void()> meanwhile) {
    now = this;
    meanwhile_ = std::move(meanwhile);
    head_ = static_cast<char*>(of.shared().region(0, 32768, false));
    EXPECT_EQ(sqlite3_file_control(of.db(), "main", SQLITE_FCNTL_FILE_POINTER, &file_), SQLITE_OK);
    real_ = file_->pMethods;
    methods_ = *real_;
    methods_.xShmLock = lock;
    methods_.xShmBarrier = barrier;
    file_->pMethods = &methods_;
  }
  ~stopped_checkpoint() { file_->pMethods = real_; }
  stopped_checkpoint(const stopped_checkpoint&) = delete;
  stopped_checkpoint& operator=(const stopped_checkpoint&) = delete;

  bool has_stopped() const { return step_ == step::over; }

private:
  enum class step { before, begun, torn, looks_again, over };

  static int lock(sqlite3_file* file, int first, int count, int flags) {
    const auto unlocks = (flags & SQLITE_SHM_UNLOCK) != 0;
    if (!unlocks && first == checkpoint_lock && now->step_ == step::before)
      now->step_ = step::begun;
    if (!unlocks && first == writer_lock && now->step_ == step::torn) {
      now->tear();
      now->step_ = step::looks_again;
    }
    const auto code = now->real_->xShmLock(file, first, count, flags);
    if (unlocks && first == writer_lock && now->step_ == step::looks_again) {
      now->step_ = step::over;
      now->meanwhile_();
    }
    return code;
  }

  /// Between the two copies of the head, which must be equal.
  static void barrier(sqlite3_file* file) {
    now->real_->xShmBarrier(file);
    if (now->step_ != step::begun) return;
    now->tear();
    now->step_ = step::torn;
  }

  void tear() { head_[48 + 8] ^= 1; }  // twice: whole again

  static inline stopped_checkpoint* now = nullptr;
  std::function<void()> meanwhile_;
  char* head_ = nullptr;
  sqlite3_file* file_ = nullptr;
  const sqlite3_io_methods* real_ = nullptr;
  sqlite3_io_methods methods_{};
  step step_ = step::before;
};

struct SqliteRestart : testing::Test {
  simulation::sim_disk storage{1};
  std::shared_ptr<sqlite_shared> shared = std::make_shared<sqlite_shared>();
  sqlite_connection owner{storage, shared}, background{storage, shared};

  SqliteRestart() {
    owner.open("db", true);
    owner.run("PRAGMA journal_mode=WAL");
    owner.run("CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
    owner.run(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<200) "
        "INSERT INTO t SELECT i, printf('%0600d', i) FROM n");
    background.open("db", false);
    background.number("PRAGMA schema_version");
  }

  void write(int value, int rows) {
    owner.run("UPDATE t SET b=printf('%0600d', " + std::to_string(value) +
              ") WHERE a<=" + std::to_string(rows));
  }

  /// By one who has nothing in memory.
  std::int64_t rows_with(int value) {
    sqlite_connection reader{storage, shared};
    reader.open("db", false);
    return reader.number("SELECT count(*) FROM t WHERE b=printf('%0600d', " +
                         std::to_string(value) + ")");
  }
};

}  // namespace

TEST_F(SqliteRestart, LosesNothingWhereACheckpointBeginsAtThatMoment) {
  write(1000, 200);
  const auto all = background.move_pages();
  ASSERT_TRUE(all && all->done == all->pages && all->pages > 50);
  {
    // All was moved, so the next transaction may start the log over.
    const stopped_checkpoint second(background, [&] { write(2000, 5); });
    (void)background.move_pages();
    ASSERT_TRUE(second.has_stopped());
  }
  write(3000, 200);
  (void)background.move_pages();
  EXPECT_EQ(rows_with(3000), 200);
}

TEST_F(SqliteRestart, HappensAsSoonAsTheCheckpointIsOver) {
  write(1000, 200);
  const auto long_log = background.move_pages();
  write(2000, 5);
  const auto short_log = background.move_pages();
  ASSERT_TRUE(long_log && short_log);
  EXPECT_LT(short_log->pages, long_log->pages);
}

TEST(SqliteShared, MovingPagesAndStartingTheLogOverKeepEachOtherOut) {
  sqlite_shared shared;
  sqlite_shared::holder writer, mover;
  ASSERT_TRUE(shared.lock(writer, 4, 4, true));
  EXPECT_FALSE(shared.lock(mover, checkpoint_lock, 1, true));
  shared.unlock(writer, 4, 4);
  ASSERT_TRUE(shared.lock(mover, checkpoint_lock, 1, true));
  EXPECT_FALSE(shared.lock(writer, 4, 4, true));
  EXPECT_TRUE(shared.lock(writer, 4, 1, true));  // a reader that moves its mark
  shared.unlock(writer, 4, 1);
  EXPECT_TRUE(shared.lock(mover, 4, 4, true));  // SQLite lets one connection do both
  shared.unlock(mover, 4, 4);
  shared.unlock(mover, checkpoint_lock, 1);
  EXPECT_TRUE(shared.lock(writer, 4, 4, true));
}

}  // namespace dunlin
