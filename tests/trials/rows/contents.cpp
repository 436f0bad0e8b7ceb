// Each page, body and part has one owner, and nothing in use is fenced or sealed.
#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/shares.hpp"
#include "messages/files/protocol.hpp"
#include "messages/page_id.hpp"
#include "tests/trials/rows/examination.hpp"

#include <set>

namespace dunlin::testkit::row_checks {

using page_owners = std::map<std::string, std::string_view>;

static constexpr std::string_view garbage_name = "garbage", abandoned_name = "an abandoned write",
                                  share_name = "a copy";

template <class Visit>
static void each_page(const v1::Layout& layout, Visit visit) {
  for (const auto& run : layout.runs())
    for (std::uint64_t i = 0; i < page_run::pages(run); ++i)
      visit(page_at(run.first_page(), i));
}

/// The lender's rows are seen only if it lies in this partition.
static void check_loan(examination& exam, const v1::Layout& layout) {
  const auto& lender = layout.loan().lender();
  const auto of_item = keys::item(lender.bucket_id(), lender.key(), lender.upload_id());
  if (exam.state.ranges().has_own() && !machine::lies_in(exam.state.ranges().own(), of_item))
    return;
  for (const auto& run : layout.runs())
    if (!exam.rows.of(machine::share_table)
             .contains(keys::pages(of_item, run.replica_set(), *page_run::last_page(run)) +
                       keys::number(layout.loan().number())))
      exam.fail("page {} is borrowed, but not lent", page_text(run.first_page()));
}

static void name_pages(examination& exam, page_owners& named, const v1::Layout& layout,
                       std::string_view what) {
  if (layout.has_loan()) return check_loan(exam, layout);
  each_page(layout, [&](const std::string& page) {
    const auto [other, fresh] = named.emplace(page, what);
    // A rewind by the history borrows pages that are garbage already.
    const auto is_revived =
        other->second == share_name && what == garbage_name && exam.state.has_history();
    if (!fresh && !is_revived)
      exam.fail("page {} is named by {} and {}", page_text(page), what, other->second);
  });
}

void check_pages(examination& exam) {
  page_owners named;
  exam.each<v1::ObjectRecord>(table::objects, [&](const auto&, const v1::ObjectRecord& one) {
    name_pages(exam, named, one.layout(), "an object");
  });
  exam.each<v1::PartRecord>(table::parts, [&](const auto&, const v1::PartRecord& one) {
    name_pages(exam, named, one.layout(), "a part");
  });
  exam.each<v1::ModuleRecord>(table{files::segment_table}, [&](const auto&, const auto& one) {
    if (!one.has_lender()) name_pages(exam, named, one.pages(), "a file");
  });
  for (const auto where : {machine::loan_table, machine::share_table})
    exam.each<v1::ModuleRecord>(where, [&](const auto&, const auto& one) {
      v1::Layout lent;
      lent.add_runs()->ParseFromString(one.payload());
      each_page(lent, [&](const std::string& page) {
        named.emplace(page, where == machine::share_table ? share_name : "a loan");
      });
    });
  exam.each<v1::GarbageRecord>(table::garbage, [&](const auto&, const v1::GarbageRecord& one) {
    if (!one.has_debt())
      name_pages(exam, named, one.layout(), is_abandoned(one) ? abandoned_name : garbage_name);
  });
  exam.each<v1::FenceRecord>(table::fences, [&](const std::string& row, const auto& fence) {
    if (fence.of_plan()) return;
    const auto last = row.substr(row.size() - page_id_bytes);
    for (auto at = named.lower_bound(fence.first_page()); at != named.end() && at->first <= last;
         ++at)
      // Garbage stays with giver and taker: one may free it, forget it and fence it.
      if (at->second != abandoned_name && (at->second != garbage_name || !exam.has_handed_over()))
        return exam.fail("page {} of {} is fenced", page_text(at->first), at->second);
  });
}

void check_bodies(examination& exam) {
  const auto& bodies = exam.rows.of(table::bodies);
  std::size_t named = 0;
  exam.each<v1::ObjectRecord>(table::objects, [&](const std::string& row, const auto& one) {
    if (!one.has_body()) return;
    ++named;
    const auto found = bodies.find(row);
    if (found == bodies.end() || found->second.size() != one.size() || !one.body().bytes().empty())
      exam.fail("the body of tick {} is not beside its row", one.tick());
  });
  for (const auto& [row, bytes] : bodies)  // kept for a backup
    if (!exam.rows.of(table::objects).contains(row) &&
        (exam.rows.of(table::meta).contains(machine::former_row(table::objects, row)) ||
         exam.rows.of(table::meta).contains(row)))
      ++named;
  if (named != bodies.size()) exam.fail("there are {} bodies, named are {}", bodies.size(), named);
}

void check_garbage_items(examination& exam) {
  std::map<std::string, std::string> expected;
  exam.each<v1::GarbageRecord>(table::garbage, [&](const auto&, const v1::GarbageRecord& one) {
    if (one.has_debt()) return;
    const auto& item = one.item();
    const auto of_item = keys::item(item.bucket_id(), item.key(), item.upload_id());
    for (const auto& run : one.layout().runs())
      expected[keys::pages(of_item, run.replica_set(),
                           page_at(run.first_page(), page_run::pages(run) - 1))] = run.first_page();
  });
  if (expected != exam.rows.of(table::garbage_items))
    exam.fail("garbage has {} runs, by item there are {} or others", expected.size(),
              exam.rows.of(table::garbage_items).size());
}

void check_parts(examination& exam) {
  std::set<std::string> needed;
  exam.each<v1::ObjectRecord>(table::objects, [&](const std::string& row, const auto& object) {
    const auto upload = row.substr(0, row.size() - 8) + object.upload_id();
    for (const auto number : object.parts())
      needed.insert(keys::part(upload, number));
  });
  for (const auto& row : needed)
    if (!exam.rows.of(table::parts).contains(row)) exam.fail("an object has lost a part");
  for (const auto& [row, value] : exam.rows.of(table::parts))
    if (!needed.contains(row) &&
        !exam.rows.of(table::uploads).contains(row.substr(0, row.size() - 4)))
      exam.fail("a part belongs to no upload and no object");
}

void check_seals(examination& exam) {
  for (const auto& [bucket, tick] : exam.rows.of(table::seals)) {
    const auto found = exam.rows.of(table::objects).lower_bound(bucket);
    if (found != exam.rows.of(table::objects).end() && found->first.starts_with(bucket))
      exam.fail("a sealed bucket holds an object of tick {}",
                parsed<v1::ObjectRecord>(found->second).tick());
  }
}

void check_fence_times(examination& exam) {
  exam.each<v1::FenceRecord>(table::fences, [&](const std::string& row, const auto& fence) {
    const auto since = static_cast<std::uint64_t>(fence.since_ms());
    if (!exam.rows.of(table::fence_times).contains(keys::number(since) + row))
      exam.fail("a fence would never be forgotten");
  });
}

}  // namespace dunlin::testkit::row_checks
