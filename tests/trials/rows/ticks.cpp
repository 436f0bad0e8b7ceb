// Each change has one tick, and the versions of a key are in order.
#include "actors/partition/machine/page_run.hpp"
#include "tests/trials/rows/examination.hpp"

namespace dunlin::testkit::row_checks {

using tick_owners = std::map<std::pair<std::string, std::uint64_t>, const char*>;

static void take_tick(examination& exam, tick_owners& owners, const std::string& row,
                      std::uint64_t tick, const char* what) {
  if (tick == 0 || tick > exam.state.tick())
    exam.fail("{} has tick {}, the partition {}", what, tick, exam.state.tick());
  const auto tail = keys::read_tail(row);
  const auto of_key = tail ? row.substr(0, row.size() - tail->rest.size()) : row;
  const auto among = exam.has_handed_over() ? of_key : "";
  const auto [other, fresh] = owners.emplace(std::pair{among, tick}, what);
  if (!fresh) exam.fail("{} and {} share tick {}", what, other->second, tick);
}

template <class Record>
static void take_ticks(examination& exam, tick_owners& owners, table which, const char* what) {
  exam.each<Record>(which, [&](const auto& row, const Record& one) {
    take_tick(exam, owners, row, one.tick(), what);
  });
}

void check_ticks(examination& exam) {
  tick_owners owners;
  take_ticks<v1::ObjectRecord>(exam, owners, table::objects, "an object");
  take_ticks<v1::UploadRecord>(exam, owners, table::uploads, "an upload");
  take_ticks<v1::PartRecord>(exam, owners, table::parts, "a part");
  take_ticks<v1::GarbageRecord>(exam, owners, table::garbage, "garbage");
  take_ticks<v1::BucketRecord>(exam, owners, table::buckets, "a bucket");
  take_ticks<v1::UserRecord>(exam, owners, table::users, "a user");
  take_ticks<v1::AccessKeyRecord>(exam, owners, table::access_keys, "an access key");
  take_ticks<v1::PolicyRecord>(exam, owners, table::policies, "a policy");
  if (exam.state.partition() == 0)
    take_ticks<v1::ClusterMap>(exam, owners, table::settings, "the map");
  else
    take_ticks<v1::BucketRules>(exam, owners, table::settings, "the rules of a bucket");
  for (const auto& [row, tick] : exam.rows.of(table::seals))
    take_tick(exam, owners, row, keys::read_number(tick), "a seal");
}

void check_versions(examination& exam) {
  std::map<std::string, std::string> noncurrent_pages;
  std::uint64_t null_place = 0;  // as the key's newest version says
  exam.each_version([&](const std::string& row, const v1::ObjectRecord& object, bool newest) {
    const auto place = object.place() != 0 ? object.place() : object.tick();
    if (~keys::read_number(std::string_view(row).substr(row.size() - 8)) != place)
      exam.fail("the row of an object says another tick than {}", place);
    if (newest) null_place = object.version() == 0 ? place : object.null_place();
    if (place != (object.version() == 0 ? null_place : object.version()) ||
        (!newest && !exam.has_versions(row)))
      exam.fail("an object has two versions, one of them {}", object.tick());
    const auto of_item = row.substr(0, row.size() - 8) + std::string(keys::id_bytes, '\0');
    for (const auto& run : object.layout().runs())
      if (!newest && !object.layout().has_loan())
        noncurrent_pages[keys::pages(of_item, run.replica_set(), *page_run::last_page(run))] =
            run.SerializeAsString();
  });
  if (noncurrent_pages != exam.rows.of(table::pages))
    exam.fail("noncurrent versions have {} runs, noted are {} or others", noncurrent_pages.size(),
              exam.rows.of(table::pages).size());
}

}  // namespace dunlin::testkit::row_checks
