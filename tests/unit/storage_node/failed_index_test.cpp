// A page index that has failed refuses for good, and only a new start of the node mends it. So
// whoever meets it must end, also where no page is ever written again.
#include "actors/storage_node/extent_actors.hpp"
#include "tests/support/storage_cluster.hpp"

#include <gtest/gtest.h>

namespace dunlin {

class FailedIndex : public ::testing::Test {
protected:
  FailedIndex() {
    auto index = std::make_unique<testing::map_store>(std::make_shared<testing::map_tables>());
    index_ = index.get();
    const shared_store store =
        *extents::extent_store::open(disk_, std::move(index), cluster_.clock, cluster_.random);
    writer_ = cluster_.world.system.spawn(extent_writer, store, extent_writer_options{});
    reader_ = cluster_.world.system.spawn(extent_reader, store, &cluster_.clock, std::size_t{0});
  }
  ~FailedIndex() override {
    writer_ = nullptr;
    reader_ = nullptr;
    cluster_.world.run();
  }

  /// The same wish before and after the failure.
  template <class Reply, class Actor, class Wish>
  void expect_end_of(const Actor& actor, const Wish& wish) {
    const auto ended = std::make_shared<bool>(false);
    actor->attach_functor([ended] { *ended = true; });
    std::ignore = support::ask<Reply>(cluster_.world, actor, wish);
    EXPECT_FALSE(*ended);
    index_->fails = true;
    std::ignore = support::ask<Reply>(cluster_.world, actor, wish);
    EXPECT_TRUE(*ended);
  }

  testing::memory_disk disk_;
  support::storage_cluster cluster_{{"a", "b", "c"}};
  testing::map_store* index_ = nullptr;
  extent_writer_actor writer_;
  extent_reader_actor reader_;
  const std::string page_ = std::string(16, 'p');
};

TEST_F(FailedIndex, EndsWhoReads) { expect_end_of<extents::page_range>(reader_, read_page{page_}); }

TEST_F(FailedIndex, EndsWhoLists) { expect_end_of<v1::ListPagesReply>(reader_, v1::ListPages{}); }

TEST_F(FailedIndex, EndsWhoLooksForMissingPages) {
  expect_end_of<missing_pages>(reader_, find_missing{{page_}});
}

TEST_F(FailedIndex, EndsWhoScrubs) {
  expect_end_of<checked_pages>(reader_, check_next{scrub_place{page_}});
}

TEST_F(FailedIndex, EndsWhoFrees) {
  v1::FreePages wish;
  auto& range = *wish.add_ranges();
  range.set_first_page(page_);
  range.set_pages(1);
  expect_end_of<v1::FreePagesReply>(writer_, wish);
}

}  // namespace dunlin
