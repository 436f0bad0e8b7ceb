// The audit of an external store. The store is listed before and after the rows are read, so that
// concurrent writes and deletions are not reported.
#include "actors/class_manager/orders.hpp"

#include <fmt/format.h>
#include "messages/page_id.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::classes {
namespace {

constexpr std::size_t audited_pages_max = 5'000'000;
constexpr int audit_examples_max = 20;

class store_audit {
public:
  store_audit(office& at, const v1::StorageClass& of) : at_(at), of_(of) {}

  task<void> list_store() {
    return coro::side_by_side(256,
                              [this](std::size_t first_byte) { return list_range(first_byte); });
  }

  task<void> read_reservations(partition_id partition) {
    for (std::optional<std::string> cursor(std::in_place); cursor;) {
      const auto page = co_await at_.list_reservations(partition, cursor);
      for (const auto& one : page.reservations())
        note(one.run());
    }
  }

  task<void> read_bucket(const v1::BucketRecord& bucket) {
    for (std::optional<WalkCursor> cursor(std::in_place); cursor;) {
      const auto page = co_await at_.walk(bucket.id(), cursor);
      for (const auto& one : page.holdings())
        for (const auto& run : one.layout().runs())
          note(run, fmt::format("{:?} in bucket {}", one.item().key(), bucket.name()));
    }
  }

  task<void> read_uploads(const v1::BucketRecord& bucket) {
    const auto parts = co_await at_.runs_of_uploads(bucket.id());
    for (const auto& run : parts.runs())
      note(run, "an open upload in bucket " + bucket.name());
  }

  task<void> read_garbage(partition_id partition) {
    for (std::optional<std::uint64_t> cursor = 0; cursor;) {
      const auto page = co_await at_.list_garbage(partition, cursor);
      for (const auto& one : page.garbage())
        note(one.layout().runs(0));
    }
  }

  task<void> conclude(ClassReport::Audit& found) {
    auto unknown = std::exchange(stored_, {});
    std::erase_if(unknown, [](const auto& one) { return one.second; });
    co_await list_store();
    std::erase_if(unknown, [&](const auto& one) { return !stored_.contains(one.first); });
    std::erase_if(missing_, [&](const auto& one) { return stored_.contains(one.first); });
    found.set_stored(stored_.size());
    found.set_unknown(unknown.size());
    found.set_missing(missing_.size());
    for (const auto& [page, owner] : missing_)
      if (found.examples_size() < audit_examples_max)
        found.add_examples("missing: a page of " + owner);
    for (const auto& [page, known] : unknown)
      if (found.examples_size() < audit_examples_max)
        found.add_examples("unknown: " + of_.store().folder() + "/pages/" + page_text(page));
  }

private:
  task<void> list_range(std::size_t first_byte) {
    const store_call call{.what = store_call::verb::list, .in = of_, .page = first_byte};
    const auto ids = co_await at_.call_store(call);
    for (std::size_t at = 0; at < ids->size(); at += page_id_bytes)
      stored_.try_emplace(ids->substr(at, page_id_bytes));
    expect_room();
  }

  /// Pages without an owner need not exist.
  void note(const v1::PageRun& run, const std::string& owner = {}) {
    if (run.replica_set() != set_id(of_.id(), set_kind::external)) return;
    for (std::uint64_t index = 0; index * run.page_bytes() < run.length(); ++index)
      if (const auto page = page_at(run.first_page(), index); stored_.contains(page))
        stored_[page] = true;
      else if (!owner.empty())
        missing_[page] = owner;
    expect_room();
  }

  void expect_room() const {
    if (stored_.size() + missing_.size() > audited_pages_max)
      throw jobs::refusal(fmt::format("an audit covers at most {} pages", audited_pages_max));
  }

  office& at_;
  const v1::StorageClass& of_;
  std::map<std::string, bool> stored_;  ///< whether the cluster knows the page
  std::map<std::string, std::string> missing_;
};

}  // namespace

task<void> audit_store(office& at, const std::string& name, ClassReport::Audit& found) {
  const auto map = co_await jobs::read_map(at.work);
  const auto& all = map.classes().all();
  const auto of = std::ranges::find_if(
      all, [&](const auto& one) { return one.name() == name && one.has_store(); });
  if (of == all.end()) throw jobs::refusal(fmt::format("the cluster has no store {:?}", name));
  store_audit audit(at, *of);
  co_await audit.list_store();
  // A page passes through these tables in this order.
  for (const auto& one : map.partitions())
    co_await audit.read_reservations(one.id());
  const auto buckets = co_await at.list_buckets();
  for (const auto& one : buckets) {
    co_await audit.read_uploads(one);
    co_await audit.read_bucket(one);
  }
  for (const auto& one : map.partitions())
    co_await audit.read_garbage(one.id());
  co_await audit.conclude(found);
}

}  // namespace dunlin::classes
