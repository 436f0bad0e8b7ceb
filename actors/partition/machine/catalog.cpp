#include "actors/partition/machine/catalog.hpp"

#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/machine/shares.hpp"

#include <algorithm>

namespace dunlin::machine {

namespace {

std::uint64_t weighed_with_body(std::string_view value) {
  const auto record = context::parse<v1::ObjectRecord>(value);
  return value.size() + (record.has_body() ? record.size() : 0);
}

template <class Record>
usage in_quota_as(std::string_view value) {
  return usage_of(context::parse<Record>(value));
}

std::vector<table_spec>& all_tables() {
  constexpr since_release first{0};
  // Bodies are not compared: their records say what they must be, and a majority may hold the same
  // damage, because snapshots copy it. Backups read them together with their objects.
  // clang-format off
  static std::vector<table_spec> all{
    {table::meta,          "meta",          first, placed::by_content,  in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::objects,       "objects",       first, placed::by_key,      in_backups::yes, compared::yes, keeps_bucket::yes, pages_of::object,  weighed_with_body, in_quota_as<v1::ObjectRecord>},
    {table::uploads,       "uploads",       first, placed::by_key,      in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::parts,         "parts",         first, placed::by_key,      in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::upload,  not_weighed, in_quota_as<v1::PartRecord>},
    {table::garbage,       "garbage",       first, placed::by_content,  in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::fences,        "fences",        first, placed::by_key,      in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::outbox,        "outbox",        first, placed::locally,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::clients,       "clients",       first, placed::locally,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::answers,       "answers",       first, placed::locally,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::buckets,       "buckets",       first, placed::in_root,     in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::bucket_owners, "bucket_owners", first, placed::in_root,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::users,         "users",         first, placed::in_root,     in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::access_keys,   "access_keys",   first, placed::in_root,     in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::settings,      "settings",      first, placed::by_bucket,   in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::seals,         "seals",         first, placed::by_bucket,   in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::pages,         "pages",         first, placed::by_key,      in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::object,  not_weighed, not_in_quota},
    {table::extents,       "extents",       first, placed::locally,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::garbage_items, "garbage_items", first, placed::locally,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::fence_times,   "fence_times",   first, placed::locally,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::policies,      "policies",      first, placed::in_root,     in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::user_keys,     "user_keys",     first, placed::in_root,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {table::bodies,        "bodies",        since_release{9}, placed::with_object, in_backups::no,  compared::no,  keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
    {share_table,          "shared_pages",  since_release{23}, placed::by_key,     in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed, not_in_quota},
  };
  // clang-format on
  return all;
}

transfer_step step_of_module(table id) {
  constexpr std::uint32_t first_step_of_modules = 9;
  return {first_step_of_modules + static_cast<std::uint32_t>(id) - table_count, id};
}

std::vector<transfer_step>& all_steps() {
  static std::vector<transfer_step> all{
      {0, table::settings}, {1, table::seals},          {2, table::uploads}, {3, table::parts},
      {4, table::objects},  {5, table::pages},          {6, table::fences},  {7, table::garbage},
      {8, table::meta},     step_of_module(share_table)};
  return all;
}

}  // namespace

std::uint64_t weighed_by_size(std::string_view value) { return value.size(); }

usage pages_in_quota(std::string_view value) {
  usage sum;
  const auto record = context::parse<v1::ModuleRecord>(value);
  for (const auto& run : record.pages().runs())
    sum.bytes += run.length();
  return sum;
}

std::span<const table_spec> catalog() { return all_tables(); }

const table_spec* find_table(std::uint32_t number) {
  const auto all = catalog();
  const auto found = std::ranges::lower_bound(all, number, {}, &table_spec::number);
  return found != all.end() && found->number() == number ? &*found : nullptr;
}

const table_spec& spec_of(table id) {
  const auto* found = find_table(static_cast<std::uint32_t>(id));
  DUNLIN_ASSERT(found != nullptr);
  return *found;
}

bool is_saved(table id, bool root) {
  const auto& spec = spec_of(id);
  return spec.backups == in_backups::yes && (spec.place == placed::in_root) == root;
}

std::span<const transfer_step> transfer_steps() { return all_steps(); }

void add_table(const table_spec& spec) {
  DUNLIN_ASSERT(spec.of_module() && spec.number() < tables_max && !find_table(spec.number()));
  if (spec.place == placed::by_key) {
    DUNLIN_ASSERT(spec.pages == pages_of::nothing || spec.pages == pages_of::row);
    all_steps().push_back(step_of_module(spec.id));
    std::ranges::sort(all_steps(), {}, &transfer_step::number);
  } else {
    DUNLIN_ASSERT((spec.place == placed::in_root || spec.place == placed::locally) &&
                  spec.pages == pages_of::nothing && !spec.weigh && !spec.count);
  }
  all_tables().push_back(spec);
  std::ranges::sort(all_tables(), {}, &table_spec::number);
}

}  // namespace dunlin::machine
