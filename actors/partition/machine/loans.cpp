#include "actors/partition/machine/loans.hpp"

#include "actors/partition/machine/module_rows.hpp"
#include "actors/partition/machine/shares.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/subject.hpp"

namespace dunlin::machine {

static const std::string no_upload(keys::id_bytes, '\0');

static v1::Layout loans_under(const context& at, const v1::Item& item, const std::string& page) {
  v1::Layout all;
  const auto& upload = item.upload_id().empty() ? no_upload : item.upload_id();
  each(at.store, loan_table, module_prefix(item.bucket_id(), item.key()) + upload + page,
       [&](std::string_view, std::string_view value) {
         const auto run =
             context::parse<v1::PageRun>(context::parse<v1::ModuleRecord>(value).payload());
         if (all.runs().empty() || all.runs().rbegin()->first_page() != run.first_page())
           *all.add_runs() = run;
         return true;
       });
  return all;
}

std::string loan_suffix(const v1::Item& item, const v1::PageRun& run, std::uint64_t borrower) {
  return (item.upload_id().empty() ? no_upload : item.upload_id()) + run.first_page() +
         keys::number(borrower);
}

v1::Layout lent_pages(const context& at, const v1::Item& item) { return loans_under(at, item, ""); }

bool is_lent(const context& at, const v1::Item& item, const v1::PageRun& run) {
  return !loans_under(at, item, run.first_page()).runs().empty() ||
         !shared_pages(at, item, run).runs().empty();
}

std::set<std::string> own_runs(const context& at, const v1::Item& item) {
  std::set<std::string> all;
  for (const auto& layout : referenced(at, item))
    for (const auto& run : layout.runs())
      if (!layout.has_loan()) all.insert(run.first_page());
  return all;
}

void end_loan(context& at, const std::string& bucket_id, const std::string& key,
              const std::string& suffix, bool is_still_named) {
  module_writer rows(at, bucket_id, key);
  const auto loan = rows.get(loan_table, suffix);
  rows.erase(loan_table, suffix);
  if (!loan || is_still_named) return;
  v1::Layout pages;
  *pages.add_runs() = context::parse<v1::PageRun>(loan->payload());
  const auto upload = suffix.starts_with(no_upload) ? "" : suffix.substr(0, keys::id_bytes);
  at.bury(item_of(bucket_id, key, upload), pages);
}

static auto conversion_at(const context& at, const subject& about) {
  const auto may_convert = at.owns_place(about.bucket_id, about.key) == status::OK;
  return may_convert ? rules_of(at, about.bucket_id).conversion() : v1::BucketRules::UNCONVERTED;
}

bool meets_conversion(const context& at, const v1::Command& command) {
  const auto changes = command.has_put_object() || command.has_change_object() ||
                       command.has_complete_upload() || command.has_delete_objects() ||
                       command.has_remove_versions() || command.revival().has_version();
  return changes && conversion_at(at, subject_of(command)) != v1::BucketRules::UNCONVERTED;
}

bool meets_conversion(const context& at, const v1::PartitionQuery& query,
                      const v1::QueryReply& reply) {
  const auto misses = reply.status() == status::NO_SUCH_KEY && query.has_get_object() &&
                      !query.get_object().has_pages();
  return (misses || query.has_list_objects()) &&
         conversion_at(at, subject_of(query)) == v1::BucketRules::CONVERTED;
}

}  // namespace dunlin::machine
