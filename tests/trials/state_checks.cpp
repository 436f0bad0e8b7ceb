#include "tests/trials/state_checks.hpp"

#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "messages/account.hpp"
#include "messages/cache_types.hpp"
#include "messages/files/protocol.hpp"
#include "messages/page_id.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace dunlin::testkit {

namespace {

constexpr std::uint64_t outbox_rows_max = 4096;  // decision 13
constexpr std::uint64_t answers_max = 1024;      // decision 14
const std::string state_key = "state";
constexpr std::size_t bucket_bytes = 8 + keys::id_bytes;

template <class Record>
Record parsed(const std::string& bytes) {
  Record record;
  record.ParseFromString(bytes);
  return record;
}

/// No row has ever named these pages. They are fenced when they become garbage.
bool is_abandoned(const v1::GarbageRecord& one) { return one.layout().runs(0).page_bytes() == 1; }

/// One look at one partition; gathers what is wrong.
class examination {
public:
  explicit examination(const partition_rows& rows) : rows_(rows) {
    const auto& meta = rows.of(table::meta);
    if (const auto found = meta.find(state_key); found != meta.end())
      state_ = parsed<v1::PartitionState>(found->second);
  }

  std::vector<std::string> run() {
    check_ticks();
    check_versions();
    check_outbox();
    check_ordinals();
    check_pages();
    check_bodies();
    check_garbage_items();
    check_parts();
    check_seals();
    check_clients();
    check_fence_times();
    check_keys();
    check_policies();
    check_counts();
    return std::move(wrong_);
  }

private:
  template <class... Parts>
  void fail(fmt::format_string<Parts...> text, Parts&&... parts) {
    wrong_.push_back(
        fmt::format("partition {} at {}: ", state_.partition(), state_.applied_index()) +
        fmt::format(text, std::forward<Parts>(parts)...));
  }

  /// Visits the parsed records of a table.
  template <class Record, class Visit>
  void each(table which, Visit visit) const {
    for (const auto& [key, value] : rows_.of(which))
      visit(key, parsed<Record>(value));
  }

  // ---- one change, one tick ----

  /// Then it may hold rows whose ticks another partition has counted and announced.
  bool has_handed_over() const { return state_.ranges().order() > 0; }

  void take_tick(const std::string& row, std::uint64_t tick, const char* what) {
    if (tick == 0 || tick > state_.tick())
      fail("{} has tick {}, the partition {}", what, tick, state_.tick());
    const auto tail = keys::read_tail(row);
    const auto of_key = tail ? row.substr(0, row.size() - tail->rest.size()) : row;
    const auto among = has_handed_over() ? of_key : "";
    const auto [other, fresh] = ticks_.emplace(std::pair{among, tick}, what);
    if (!fresh) fail("{} and {} share tick {}", what, other->second, tick);
  }

  template <class Record>
  void take_ticks(table which, const char* what) {
    each<Record>(which,
                 [&](const auto& row, const Record& one) { take_tick(row, one.tick(), what); });
  }

  void check_ticks() {
    take_ticks<v1::ObjectRecord>(table::objects, "an object");
    take_ticks<v1::UploadRecord>(table::uploads, "an upload");
    take_ticks<v1::PartRecord>(table::parts, "a part");
    take_ticks<v1::GarbageRecord>(table::garbage, "garbage");
    take_ticks<v1::BucketRecord>(table::buckets, "a bucket");
    take_ticks<v1::UserRecord>(table::users, "a user");
    take_ticks<v1::AccessKeyRecord>(table::access_keys, "an access key");
    take_ticks<v1::PolicyRecord>(table::policies, "a policy");
    if (state_.partition() == 0)
      take_ticks<v1::ClusterMap>(table::settings, "the map");
    else
      take_ticks<v1::BucketRules>(table::settings, "the rules of a bucket");
    for (const auto& [row, tick] : rows_.of(table::seals))
      take_tick(row, keys::read_number(tick), "a seal");
  }

  /// Of the bucket that a row, or the start of one, is in.
  bool has_versions(const std::string& row) const {
    const auto& all = rows_.of(table::settings);
    const auto found = all.find(row.substr(0, bucket_bytes));
    return found != all.end() &&
           parsed<v1::BucketRules>(found->second).versioning() != v1::BucketRules::NEVER;
  }

  /// Its rules go with its seal.
  bool may_have_had_versions(const std::string& bucket_id) const {
    const auto row = keys::bucket(bucket_id);
    return has_versions(row) || (state_.release() >= 2 && rows_.of(table::seals).contains(row));
  }

  /// Visits row, record and whether it is the newest of its key.
  template <class Visit>
  void each_version(Visit visit) const {
    std::string before;
    each<v1::ObjectRecord>(table::objects, [&](const std::string& row, const auto& object) {
      const auto key = row.substr(0, row.size() - 8);
      visit(row, object, std::exchange(before, key) != key);
    });
  }

  void check_versions() {
    std::map<std::string, std::string> noncurrent_pages;
    std::uint64_t null_place = 0;  // as the key's newest version says
    each_version([&](const std::string& row, const v1::ObjectRecord& object, bool newest) {
      const auto place = object.place() != 0 ? object.place() : object.tick();
      if (~keys::read_number(std::string_view(row).substr(row.size() - 8)) != place)
        fail("the row of an object says another tick than {}", place);
      if (newest) null_place = object.version() == 0 ? place : object.null_place();
      if (place != (object.version() == 0 ? null_place : object.version()) ||
          (!newest && !has_versions(row)))
        fail("an object has two versions, one of them {}", object.tick());
      const auto of_item = row.substr(0, row.size() - 8) + std::string(keys::id_bytes, '\0');
      for (const auto& run : object.layout().runs())
        if (!newest)
          noncurrent_pages[keys::pages(of_item, run.replica_set(), *page_run::last_page(run))] =
              run.SerializeAsString();
    });
    if (noncurrent_pages != rows_.of(table::pages))
      fail("noncurrent versions have {} runs, noted are {} or others", noncurrent_pages.size(),
           rows_.of(table::pages).size());
  }

  // ---- announcements ----

  void expect_announced(std::uint64_t tick, std::string_view type, const std::string& key) {
    if (tick <= announced_ || has_handed_over()) return;
    const auto found = rows_.of(table::outbox).find(keys::number(tick));
    if (found == rows_.of(table::outbox).end())
      return fail("the change of a {} at tick {} is not announced", type, tick);
    const auto row = parsed<v1::OutboxRecord>(found->second);
    if (row.type() != type || row.key() != key)
      fail("tick {} changed a {}, announced is a {}", tick, type, row.type());
  }

  void check_outbox() {
    const auto& outbox = rows_.of(table::outbox);
    if (outbox.size() != state_.outbox_rows() || outbox.size() > outbox_rows_max)
      fail("the outbox has {} rows, counted are {}", outbox.size(), state_.outbox_rows());
    announced_ = state_.announced_through();
    each<v1::OutboxRecord>(table::outbox, [&](const std::string& row, const auto& one) {
      if (keys::read_number(row) != one.tick() || one.tick() > state_.tick())
        fail("the outbox has a row of tick {} that says {}", keys::read_number(row), one.tick());
      if (one.type() == cached::dropped_rows) announced_ = std::max(announced_, one.tick());
    });
    each_version([&](const std::string& row, const v1::ObjectRecord& object, bool newest) {
      if (const auto tail = keys::read_tail(row); tail && newest)
        expect_announced(object.tick(), "object", row.substr(8, keys::id_bytes) + tail->key);
    });
    // An object's pages become garbage one tick before the change that took the object away.
    // Of noncurrent versions caches hear nothing.
    each<v1::GarbageRecord>(table::garbage, [&](const auto&, const v1::GarbageRecord& one) {
      if (one.item().upload_id().empty() && !is_abandoned(one) &&
          !may_have_had_versions(one.item().bucket_id()))
        expect_announced(one.tick() + 1, "object", one.item().bucket_id() + one.item().key());
    });
    each<v1::BucketRecord>(table::buckets, [&](const auto&, const v1::BucketRecord& bucket) {
      expect_announced(bucket.tick(), "bucket", bucket.name());
    });
    each<v1::AccessKeyRecord>(table::access_keys, [&](const auto&, const v1::AccessKeyRecord& key) {
      expect_announced(key.tick(), "user", key.access_key());
    });
    each<v1::PolicyRecord>(table::policies, [&](const std::string& row, const auto& policy) {
      expect_announced(policy.tick(), "policy", row);
    });
    if (state_.partition() != 0) return;
    each<v1::ClusterMap>(table::settings, [&](const auto&, const v1::ClusterMap& map) {
      expect_announced(map.tick(), "cluster_map", "cluster_map");
    });
  }

  /// A row of the outbox, in the order of ticks: of its type no ordinal is left out or comes twice.
  void take_ordinal(const v1::OutboxRecord& row, std::map<std::string, std::uint64_t>& last) {
    if (row.type() == cached::dropped_rows) {
      for (const auto& one : row.dropped_through())
        last[one.type()] = one.ordinal();
      return;
    }
    const auto [before, first] = last.try_emplace(row.type(), 0);
    const auto trimmed = first && state_.announced_through() > 0;
    if (trimmed ? row.ordinal() == 0 : row.ordinal() != before->second + 1)
      fail("the change of a {} at tick {} has ordinal {} after {}", row.type(), row.tick(),
           row.ordinal(), before->second);
    before->second = row.ordinal();
  }

  void check_ordinals() {
    std::map<std::string, std::uint64_t> last;
    each<v1::OutboxRecord>(table::outbox,
                           [&](const auto&, const auto& row) { take_ordinal(row, last); });
    std::string before;
    for (const auto& one : state_.announced()) {
      if (one.type() <= before) fail("the announced types are not in order: {}", one.type());
      before = one.type();
      const auto found = last.find(one.type());
      const auto seen = found == last.end() ? 0 : found->second;
      if (found != last.end()) last.erase(found);
      // All rows of a type may be gone, once a queue has them.
      if (seen != one.ordinal() && (seen > 0 || state_.announced_through() == 0))
        fail("{} changes of a {} are counted, the outbox ends with {}", one.ordinal(), one.type(),
             seen);
    }
    for (const auto& [type, ordinal] : last)
      fail("the outbox has {} changes of a {}, counted is none", ordinal, type);
  }

  // ---- pages ----

  static constexpr std::string_view garbage_name = "garbage", abandoned_name = "an abandoned write";

  template <class Visit>
  static void each_page(const v1::Layout& layout, Visit visit) {
    for (const auto& run : layout.runs())
      for (std::uint64_t i = 0; i < page_run::pages(run); ++i)
        visit(page_at(run.first_page(), i));
  }

  void name_pages(const v1::Layout& layout, std::string_view what) {
    each_page(layout, [&](const std::string& page) {
      const auto [other, fresh] = named_.emplace(page, what);
      if (!fresh) fail("page {} is named by {} and {}", page_text(page), what, other->second);
    });
  }

  void check_pages() {
    each<v1::ObjectRecord>(table::objects, [&](const auto&, const v1::ObjectRecord& one) {
      name_pages(one.layout(), "an object");
    });
    each<v1::PartRecord>(table::parts, [&](const auto&, const v1::PartRecord& one) {
      name_pages(one.layout(), "a part");
    });
    each<v1::ModuleRecord>(table{files::segment_table}, [&](const auto&, const auto& one) {
      if (!one.has_lender()) name_pages(one.pages(), "a file");
    });
    each<v1::ModuleRecord>(machine::loan_table, [&](const auto&, const auto& one) {
      v1::Layout lent;
      lent.add_runs()->ParseFromString(one.payload());
      each_page(lent, [&](const std::string& page) { named_.emplace(page, "a loan"); });
    });
    each<v1::GarbageRecord>(table::garbage, [&](const auto&, const v1::GarbageRecord& one) {
      name_pages(one.layout(), is_abandoned(one) ? abandoned_name : garbage_name);
    });
    each<v1::FenceRecord>(table::fences, [&](const std::string& row, const auto& fence) {
      if (fence.of_plan()) return;
      const auto last = row.substr(row.size() - page_id_bytes);
      for (auto at = named_.lower_bound(fence.first_page());
           at != named_.end() && at->first <= last; ++at)
        // Garbage stays with giver and taker: one may free it, forget it and fence it.
        if (at->second != abandoned_name && (at->second != garbage_name || !has_handed_over()))
          return fail("page {} of {} is fenced", page_text(at->first), at->second);
    });
  }

  void check_bodies() {
    const auto& bodies = rows_.of(table::bodies);
    std::size_t named = 0;
    each<v1::ObjectRecord>(table::objects, [&](const std::string& row, const auto& one) {
      if (!one.has_body()) return;
      ++named;
      const auto found = bodies.find(row);
      if (found == bodies.end() || found->second.size() != one.size() ||
          !one.body().bytes().empty())
        fail("the body of tick {} is not beside its row", one.tick());
    });
    for (const auto& [row, bytes] : bodies)  // kept for a backup
      if (!rows_.of(table::objects).contains(row) &&
          (rows_.of(table::meta).contains(machine::former_row(table::objects, row)) ||
           rows_.of(table::meta).contains(row)))
        ++named;
    if (named != bodies.size()) fail("there are {} bodies, named are {}", bodies.size(), named);
  }

  void check_garbage_items() {
    std::map<std::string, std::string> expected;
    each<v1::GarbageRecord>(table::garbage, [&](const auto&, const v1::GarbageRecord& one) {
      const auto& item = one.item();
      const auto of_item = keys::item(item.bucket_id(), item.key(), item.upload_id());
      for (const auto& run : one.layout().runs())
        expected[keys::pages(of_item, run.replica_set(),
                             page_at(run.first_page(), page_run::pages(run) - 1))] =
            run.first_page();
    });
    if (expected != rows_.of(table::garbage_items))
      fail("garbage has {} runs, by item there are {} or others", expected.size(),
           rows_.of(table::garbage_items).size());
  }

  // ---- uploads, buckets, clients ----

  void check_parts() {
    std::set<std::string> needed;
    each<v1::ObjectRecord>(table::objects, [&](const std::string& row, const auto& object) {
      const auto upload = row.substr(0, row.size() - 8) + object.upload_id();
      for (const auto number : object.parts())
        needed.insert(keys::part(upload, number));
    });
    for (const auto& row : needed)
      if (!rows_.of(table::parts).contains(row)) fail("an object has lost a part");
    for (const auto& [row, value] : rows_.of(table::parts))
      if (!needed.contains(row) &&
          !rows_.of(table::uploads).contains(row.substr(0, row.size() - 4)))
        fail("a part belongs to no upload and no object");
  }

  void check_seals() {
    for (const auto& [bucket, tick] : rows_.of(table::seals)) {
      const auto found = rows_.of(table::objects).lower_bound(bucket);
      if (found != rows_.of(table::objects).end() && found->first.starts_with(bucket))
        fail("a sealed bucket holds an object of tick {}",
             parsed<v1::ObjectRecord>(found->second).tick());
    }
  }

  void check_clients() {
    const auto& answers = rows_.of(table::answers);
    if (rows_.of(table::clients).size() != state_.clients())
      fail("{} clients, counted are {}", rows_.of(table::clients).size(), state_.clients());
    std::size_t owned = 0;
    each<v1::ClientRecord>(table::clients, [&](const std::string& row, const auto& client) {
      std::uint64_t kept = 0;
      for (auto at = answers.lower_bound(row); at != answers.end() && at->first.starts_with(row);
           ++at)
        ++kept;
      owned += kept;
      if (kept != client.answers() || kept > answers_max)
        fail("a client has {} answers, counted are {}", kept, client.answers());
    });
    if (owned != answers.size()) fail("{} answers are of no client", answers.size() - owned);
  }

  void check_fence_times() {
    each<v1::FenceRecord>(table::fences, [&](const std::string& row, const auto& fence) {
      const auto since = static_cast<std::uint64_t>(fence.since_ms());
      if (!rows_.of(table::fence_times).contains(keys::number(since) + row))
        fail("a fence would never be forgotten");
    });
  }

  // ---- users and policies ----

  /// The key of the seed is in no index until the first command on a user.
  void check_keys() {
    std::map<std::string, std::string> expected;
    each<v1::AccessKeyRecord>(table::access_keys, [&](const std::string& row, const auto& key) {
      expected[keys::user_key(key.user(), key.access_key())];
      if (row != key.access_key()) fail("the row of a key says {}", key.access_key());
      const auto user = rows_.of(table::users).find(key.user());
      if (user == rows_.of(table::users).end())
        return fail("key {} is of a user that is gone", row);
      if (parsed<v1::UserRecord>(user->second).tick() > key.tick())
        fail("key {} has a tick before that of its user", row);
    });
    const auto& index = rows_.of(table::user_keys);
    if (index.empty() ? expected.size() > 1 : index != expected)
      fail("there are {} keys, {} by user or others", expected.size(), index.size());
  }

  template <class Names>
  void expect_policies(const std::string& user, const Names& names, const char* what) {
    if (!std::is_sorted(names.begin(), names.end()) || names.size() > 10)
      fail("user {} has {} {} policies, or not in order", user, names.size(), what);
  }

  void check_policies() {
    std::map<std::string, std::uint32_t> wanted;  // by row; of managed ones, how many want it
    each<v1::UserRecord>(table::users, [&](const std::string& name, const auto& user) {
      expect_policies(name, user.attached(), "attached");
      expect_policies(name, user.inline_policies(), "own");
      for (const auto& policy : user.attached())
        ++wanted[policy];
      for (const auto& policy : user.inline_policies())
        ++wanted[keys::policy(name, policy)];
    });
    each<v1::PolicyRecord>(table::policies, [&](const std::string& row, const auto& policy) {
      if (row != keys::policy(policy.user(), policy.name())) fail("policy {} is misplaced", row);
      const auto users = wanted.contains(row) ? wanted.at(row) : 0;
      wanted.erase(row);
      if (policy.user().empty() ? policy.attachments() != users : users != 1)
        fail("{} users have policy {}, counted are {}", users, row, policy.attachments());
    });
    for (const auto& [row, users] : wanted)
      fail("{} users have policy {}, which is not there", users, row);
  }

  void check_counts() {
    std::map<std::string, std::size_t> counts{{"policies", 0}};
    for (const auto& [name, row] : rows_.of(table::users))
      ++counts[name.starts_with(accounts::row_mark)
                   ? "tenants"
                   : accounts::qualified(accounts::of(name), "users")];
    for (const auto& [name, row] : rows_.of(table::policies))
      if (name.find('/') == std::string::npos)
        ++counts[accounts::qualified(accounts::of(name), "policies")];
    for (const auto& [what, rows] : counts)
      expect_count(what, rows);
  }

  void expect_count(const std::string& what, std::size_t rows) {
    const auto found = rows_.of(table::meta).find(what);
    if (found != rows_.of(table::meta).end() && keys::read_number(found->second) != rows)
      fail("there are {} {}, counted are {}", rows, what, keys::read_number(found->second));
  }

  const partition_rows& rows_;
  v1::PartitionState state_;
  std::map<std::pair<std::string, std::uint64_t>, const char*> ticks_;
  std::map<std::string, std::string_view> named_;
  std::uint64_t announced_ = 0;  // rows up to it may be gone
  std::vector<std::string> wrong_;
};

}  // namespace

const std::map<std::string, std::string>& partition_rows::of(table which) const {
  static const std::map<std::string, std::string> none;
  const auto found = tables.find(which);
  return found == tables.end() ? none : found->second;
}

partition_rows rows_of(kv_store& state) {
  partition_rows rows;
  for (int number = 0; number < tables_max; ++number)
    state.scan(static_cast<table>(number), "", [&](std::string_view key, std::string_view value) {
      rows.tables[static_cast<table>(number)].emplace(key, value);
      return true;
    });
  return rows;
}

partition_rows served_rows(kv_store& state) {
  auto rows = rows_of(state);
  const auto ranges = state_of(state).ranges();
  if (!ranges.has_own()) return rows;
  const auto keep_own = [&](table which) {
    std::erase_if(rows.tables[which],
                  [&](const auto& one) { return !machine::lies_in(ranges.own(), one.first); });
  };
  for (const auto which : machine::bucket_tables())
    keep_own(which);
  keep_own(table::bodies);
  keep_own(table::garbage_items);
  std::erase_if(rows.tables[table::garbage], [&](const auto& one) {
    return !machine::lies_in(ranges.own(), parsed<v1::GarbageRecord>(one.second));
  });
  return rows;
}

std::vector<std::string> check_rows(const partition_rows& rows) { return examination(rows).run(); }

std::vector<std::string> check_buckets(const partition_rows& root, const partition_rows& other) {
  std::map<std::string, v1::BucketRecord> buckets;
  for (const auto& [name, value] : root.of(table::buckets)) {
    auto bucket = parsed<v1::BucketRecord>(value);
    buckets.emplace(bucket.id(), std::move(bucket));
  }
  std::vector<std::string> wrong;
  for (const auto which : {table::objects, table::uploads})
    for (const auto& [row, value] : other.of(which))
      if (!buckets.contains(row.substr(8, keys::id_bytes)))
        wrong.push_back(which == table::objects ? "an object is in a bucket that is gone"
                                                : "an upload is in a bucket that is gone");
  for (const auto& [row, tick] : other.of(table::seals)) {
    const auto found = buckets.find(row.substr(8, bucket_bytes - 8));
    if (found != buckets.end() && found->second.state() == v1::BucketRecord::ACTIVE)
      wrong.push_back("bucket " + found->second.name() + " is sealed for ever");
  }
  return wrong;
}

v1::PartitionState state_of(kv_store& store) {
  v1::PartitionState state;
  if (const auto held = store.get(table::meta, state_key)) state.ParseFromString(*held);
  return state;
}

std::vector<std::string> tick_watch::observe(partition_id partition,
                                             const v1::PartitionState& state) {
  std::vector<std::string> wrong;
  auto& known = ticks_[partition];
  const auto [at, fresh] = known.emplace(state.applied_index(), state.tick());
  const auto fail = [&](std::uint64_t index, std::uint64_t tick) {
    wrong.push_back(fmt::format("partition {} has tick {} at {}, and {} at {}", partition,
                                state.tick(), state.applied_index(), tick, index));
  };
  if (!fresh && at->second != state.tick()) fail(at->first, at->second);
  if (at != known.begin() && std::prev(at)->second > state.tick())
    fail(std::prev(at)->first, std::prev(at)->second);
  if (const auto next = std::next(at); next != known.end() && next->second < state.tick())
    fail(next->first, next->second);
  return wrong;
}

}  // namespace dunlin::testkit
