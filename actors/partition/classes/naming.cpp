#include "actors/partition/classes/naming.hpp"

#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/shares.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/page_id.hpp"

namespace dunlin::classes {
namespace {

using namespace machine;

/// Clients wait behind the query.
constexpr std::size_t naming_rows_max = 4096;
/// The sweeper lists the parts of a larger upload itself, once for all its batches.
constexpr std::size_t naming_parts_max = 256;

/// The ids of the pages that some rows name.
class named_ranges {
public:
  void add(const v1::Layout& layout) {
    for (const auto& run : layout.runs())
      if (const auto last = page_run::last_page(run))
        firsts_.emplace(std::pair{run.replica_set(), *last}, run.first_page());
  }

  bool covers(const v1::PageRun& run) const {
    const auto last = *page_run::last_page(run);
    for (auto page = run.first_page();;) {
      const auto found = firsts_.lower_bound({run.replica_set(), page});
      if (found == firsts_.end() || found->first.first != run.replica_set() || found->second > page)
        return false;
      if (found->first.second >= last) return true;
      page = page_at(found->first.second, 1);
    }
  }

private:
  std::map<std::pair<std::uint32_t, std::string>, std::string> firsts_;  ///< by set and last page
};

bool can_confirm(const context& at, const Holding& held) {
  const auto& item = held.item();
  return (item.upload_id().empty() || item.upload_id().size() == keys::id_bytes) &&
         at.owns(item.bucket_id(), item.key()) == status::OK &&
         std::ranges::all_of(held.layout().runs(), [](const v1::PageRun& run) {
           return page_run::last_page(run).has_value();
         });
}

/// Adds the number of rows that it has read to `rows`.
bool is_wholly_named(const context& at, const Holding& held, std::size_t& rows) {
  const auto& item = held.item();
  if (!item.upload_id().empty()) {
    const auto upload = keys::upload(item.bucket_id(), item.key(), item.upload_id());
    const auto parts = count_parts(at, upload, naming_parts_max + 1);
    rows += parts;
    if (parts > naming_parts_max) return false;
  }
  named_ranges named;
  const auto add = [&](const v1::Layout& layout) {
    named.add(layout);
    rows += std::max(layout.runs_size(), 1);
  };
  const auto& runs = held.layout().runs();
  const auto is_covered = [&](const v1::PageRun& run) { return named.covers(run); };
  std::ranges::for_each(referenced(at, item), add);
  if (std::ranges::all_of(runs, is_covered)) return true;
  add(lent_pages(at, item));
  add(queued_garbage(at, item));
  return std::ranges::all_of(runs, [&](const v1::PageRun& run) {
    if (is_covered(run)) return true;
    add(shared_pages(at, item, run));
    if (item.upload_id().empty())
      add(noncurrent_pages(at, {item.bucket_id(), item.key()}, page_range_of(run)));
    return is_covered(run);
  });
}

}  // namespace

void confirm_names(const machine::context& at, const HoldingList& asked, PageReply& reply) {
  std::size_t rows = 0;
  for (const auto& held : asked.all()) {
    if (++rows > naming_rows_max) return;
    reply.add_all_named(can_confirm(at, held) && is_wholly_named(at, held, rows));
  }
}

}  // namespace dunlin::classes
