#include "actors/partition/machine/shares.hpp"

#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/past_objects.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/set_id.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <map>

namespace dunlin::machine {

static std::string shares_of(const v1::Item& item) {
  return keys::item(item.bucket_id(), item.key(), item.upload_id());
}

static std::string share_row(const v1::Layout::Loan& loan, const v1::PageRun& run) {
  return keys::pages(shares_of(loan.lender()), run.replica_set(), *page_run::last_page(run)) +
         keys::number(loan.number());
}

/// A run may have millions of borrowers, so this seeks past them.
static v1::Layout distinct_shares(const context& at, const std::string& prefix, std::string from,
                                  std::string_view last_page, int runs_max) {
  v1::Layout all;
  for (auto has_found = true; has_found && all.runs_size() < runs_max;) {
    has_found = false;
    at.store.scan(
        share_table, std::string(from), [&](std::string_view row, std::string_view value) {
          if (!row.starts_with(prefix)) return false;
          auto run = context::parse<v1::PageRun>(context::parse<v1::ModuleRecord>(value).payload());
          has_found = last_page.empty() || run.first_page() <= last_page;
          if (has_found) *all.add_runs() = std::move(run);
          from = keys::after_prefix(std::string(row.substr(0, row.size() - sizeof(std::uint64_t))));
          return false;
        });
  }
  return all;
}

v1::Layout shared_pages(const context& at, const v1::Item& item,
                        const v1::GetObject::Pages& range) {
  const auto of_set = keys::pages(shares_of(item), range.replica_set(), {});
  return distinct_shares(at, of_set, of_set + range.first(), range.last(), items_max);
}

v1::Layout shared_pages(const context& at, const v1::Item& item, const v1::PageRun& run) {
  return shared_pages(at, item, page_range_of(run));
}

v1::Layout shared_pages_of_upload(const context& at, const v1::Item& upload) {
  return distinct_shares(at, shares_of(upload), shares_of(upload), {}, part_number_max);
}

/// Pages in an external store are not lent. Only a walk over the rows shows that a store is unused,
/// and a copy could pass it unseen.
bool name_lender(const context& at, const v1::Item& holder, v1::Layout& pages) {
  if (pages.runs().empty()) return true;
  if (!pages.has_loan()) *pages.mutable_loan()->mutable_lender() = holder;
  pages.mutable_loan()->clear_number();
  return at.owns(holder.bucket_id(), pages.loan().lender().key()) == status::OK &&
         std::ranges::none_of(pages.runs(), classes::is_external, &v1::PageRun::replica_set);
}

/// Pages of the past may be garbage, which the history keeps. ListGarbage omits them once lent.
static bool are_kept(const context& at, const std::vector<v1::PartRecord>& parts) {
  std::map<std::string, std::function<bool(const v1::PageRun&)>> tests;
  return std::ranges::all_of(parts, [&](const v1::PartRecord& one) {
    if (one.layout().runs().empty()) return true;
    const auto& lender = one.layout().loan().lender();
    auto& is_named = tests[shares_of(lender)];
    if (!is_named) is_named = naming_test(at, lender);
    return std::ranges::all_of(one.layout().runs(), std::ref(is_named));
  });
}

std::vector<v1::PartRecord> lendable_parts(const context& at, const std::string& bucket_id,
                                           const v1::CopySource& source) {
  if (at.owns(bucket_id, source.key()) != status::OK) return {};
  const object_name name{bucket_id, source.key()};
  const auto then_ms = source.as_of_ms();
  if (then_ms != 0 && !shows_past(at, bucket_id, then_ms)) return {};
  const auto found =
      then_ms != 0 ? find_past(at, name, then_ms) : find_version(at, name, source.version());
  if (!found || found->record.tick() != source.tick() || found->record.has_body()) return {};
  const auto& record = found->record;
  std::vector<v1::PartRecord> all;
  if (record.upload_id().empty()) {
    all.emplace_back().set_size(record.size());
    *all.back().mutable_layout() = record.layout();
  } else if (const auto upload = keys::upload(bucket_id, source.key(), record.upload_id());
             then_ms != 0) {
    all = past_parts(at, upload, then_ms);
  } else {
    each(at.store, table::parts, source.part() == 0 ? upload : keys::part(upload, source.part()),
         [&](std::string_view, std::string_view value) {
           all.push_back(context::parse<v1::PartRecord>(value));
           return true;
         });
  }
  const auto holder = item_of(bucket_id, source.key(), record.upload_id());
  for (auto& one : all)
    if (!name_lender(at, holder, *one.mutable_layout()) || !small_enough(one)) return {};
  return then_ms == 0 || are_kept(at, all) ? all : std::vector<v1::PartRecord>();
}

void borrow(context& at, v1::Layout& pages) {
  if (!pages.has_loan()) return;
  DUNLIN_REACHED("machine.pages_shared");
  pages.mutable_loan()->set_number(at.next_tick());
  for (const auto& run : pages.runs()) {
    v1::ModuleRecord row;
    row.set_payload(run.SerializeAsString());
    if (!planted<"loan_not_stored">()) at.put(share_table, share_row(pages.loan(), run), row);
  }
}

std::uint32_t end_shares(context& at, const google::protobuf::RepeatedPtrField<v1::Layout>& debts) {
  std::uint32_t done = 0;
  std::uint64_t rows = 0;
  std::string tested;
  std::function<bool(const v1::PageRun&)> is_named;
  for (const auto& debt : debts) {
    const auto& lender = debt.loan().lender();
    if (at.owns(lender.bucket_id(), lender.key()) != status::OK || rows > part_rows_per_command)
      break;
    // The parts of an upload are read once for all its debts, which are neighbours.
    if (std::exchange(tested, shares_of(lender)) != shares_of(lender)) {
      is_named = naming_test(at, lender);
      if (!lender.upload_id().empty())
        rows += count_parts(at, keys::upload(lender.bucket_id(), lender.key(), lender.upload_id()),
                            part_number_max);
    }
    v1::Layout unused;
    for (const auto& run : debt.runs()) {
      if (!page_run::last_page(run) || !at.store.get(share_table, share_row(debt.loan(), run)))
        continue;
      at.next_tick();
      at.store.erase(share_table, share_row(debt.loan(), run));
      if (!is_named(run)) *unused.add_runs() = run;
    }
    at.bury(lender, unused);
    rows += debt.runs().size();
    ++done;
  }
  return done;
}

}  // namespace dunlin::machine
