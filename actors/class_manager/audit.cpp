// The audit of an external store. The store is listed before and after the rows are read, so that
// concurrent writes and deletions are not reported.
#include "actors/class_manager/orders.hpp"

#include <fmt/format.h>
#include "messages/page_id.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::classes {
namespace {

constexpr std::size_t audited_pages_max = 5'000'000, sampled_pages_max = 16;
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

  /// A listing does not show whether the pages were copied whole.
  task<void> read_samples() {
    for (const auto& run : samples_) {
      store_call call{.what = store_call::verb::get, .in = of_, .length = 1};
      call.runs.push_back(run);
      call.offset = std::min(run.page_bytes(), run.length()) - 1;
      co_await at_.call_store(call);
    }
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
    if (!owner.empty() && samples_.size() < sampled_pages_max) samples_.push_back(run);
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
  std::vector<v1::PageRun> samples_;
};

task<void> run_audit(office& at, store_audit& audit, ClassReport::Audit& found) {
  const auto map = co_await jobs::read_map(at.work);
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

}  // namespace

task<void> audit_store(office& at, const std::string& name, ClassReport::Audit& found) {
  const auto map = co_await jobs::read_map(at.work);
  const auto* of = find_store(map, name);
  if (!of) throw jobs::refusal(fmt::format("the cluster has no store {:?}", name));
  store_audit audit(at, *of);
  co_await run_audit(at, audit, found);
  // A scrub puts the objects of missing pages on the list of lost objects.
  if (const auto& suspects = at.options.cluster->suspects; suspects && found.missing() > 0)
    suspects->report_lost_disk();
}

task<void> expect_pages_in(office& at, const v1::StorageClass& moved) {
  store_audit audit(at, moved);
  ClassReport::Audit found;
  try {
    co_await run_audit(at, audit, found);
    if (found.missing() > 0)
      throw jobs::refusal(
          fmt::format("the new address lacks {} pages ({}). Copy all keys below {}/",
                      found.missing(), found.examples(0), moved.store().folder()));
    co_await audit.read_samples();
  } catch (const jobs::failure& no) {
    if (no.retryable) throw;
    throw jobs::refusal(
        fmt::format("store {} keeps its URL, unless you give --force: {}", moved.name(), no.why));
  }
}

}  // namespace dunlin::classes
