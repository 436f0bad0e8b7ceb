#include "actors/partition/machine/context.hpp"

#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "messages/cluster_map.hpp"
#include "messages/set_id.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::machine {

const v1::HashRange& context::own_range() const {
  return state.has_ranges() ? state.ranges().own() : first_range;
}

status::Status context::owns_place(std::string_view bucket_id, std::string_view key) const {
  if (bucket_id.size() != keys::id_bytes || key.size() > key_bytes_max) return status::INVALID;
  const bool is_own = !root() && maps::contains(own_range(), spot::of(bucket_id, key));
  return is_own ? status::OK : status::WRONG_PARTITION;
}

status::Status context::owns(std::string_view bucket_id) const { return owns_place(bucket_id, {}); }

status::Status context::owns(std::string_view bucket_id, std::string_view key) const {
  return key.empty() ? status::INVALID : owns_place(bucket_id, key);
}

std::string context::next_key(std::string_view bucket_id) const {
  return maps::next_key(own_range(), bucket_id);
}

bool context::sealed(std::string_view bucket_id) const {
  return store.get(table::seals, keys::bucket(bucket_id)).has_value();
}

std::uint64_t context::next_tick() {
  state.set_tick(state.tick() + 1);
  return state.tick();
}

status::Status context::at_limit() const {
  return has_rules_of_9(state) ? status::AT_LIMIT : status::TOO_MANY_OPEN;
}

static std::string counter_row(counted what, std::string_view name) {
  if (name.starts_with(accounts::row_mark)) return "tenants";
  return accounts::qualified(accounts::of(name), what == counted::users ? "users" : "policies");
}

std::uint64_t context::count(std::string_view row) const {
  if (const auto held = store.get(table::meta, row)) return keys::read_number(*held);
  // What the seed wrote is not counted yet: entries make the same rows in every release.
  std::uint64_t found = 0;
  if (row == "users")
    store.scan(table::users, {}, [&](auto name, auto) {
      return counter_row(counted::users, name) == row && ++found < counted_max;
    });
  return found;
}

bool context::count_one_more(counted what, std::string_view name) {
  const auto row = counter_row(what, name);
  const auto held = count(row);
  if (held >= (row == "tenants" ? tenants_max : counted_max)) return false;
  store.put(table::meta, row, keys::number(held + 1));
  return true;
}

void context::count_one_less(counted what, std::string_view name) {
  const auto row = counter_row(what, name);
  store.put(table::meta, row, keys::number(count(row) - 1));
}

static void add_garbage(context& at, const v1::Item& item, v1::GarbageRecord& row) {
  row.set_tick(at.next_tick());
  row.set_since_ms(at.state.leader_time_ms());
  *row.mutable_item() = item;
  at.put(table::garbage, keys::number(row.tick()), row);
}

void context::bury(const v1::Item& item, const v1::Layout& layout) {
  v1::GarbageRecord row;
  if (layout.has_loan() && !layout.runs().empty()) {
    *row.mutable_debt() = layout;
    (*row.mutable_layout()->add_runs() = layout.runs(0)).set_replica_set(classes::no_set);
    return add_garbage(*this, item, row);
  }
  // Other nodes free the pages of external stores, so each such run gets a row of its own.
  if (layout.runs_size() > 1 &&
      std::ranges::any_of(layout.runs(), classes::is_external, &v1::PageRun::replica_set)) {
    for (const auto& run : layout.runs()) {
      v1::Layout alone;
      *alone.add_runs() = run;
      bury(item, alone);
    }
    return;
  }
  auto& dead = *row.mutable_layout();
  for (const auto& run : layout.runs())
    if (!is_lent(*this, item, run) || planted(bug::lent_pages_freed)) *dead.add_runs() = run;
  if (dead.runs_size() == 0) return;
  add_garbage(*this, item, row);
  const auto of_item = keys::item(item.bucket_id(), item.key(), item.upload_id());
  for (const auto& run : dead.runs())
    store.put(table::garbage_items,
              keys::pages(of_item, run.replica_set(), *page_run::last_page(run)), run.first_page());
}

void each(kv_store& store, table where, std::string_view prefix, const kv_store::visitor& visit) {
  store.scan_prefix(where, prefix, prefix, visit);
}

bool small_enough(const google::protobuf::MessageLite& record, std::size_t apart) {
  return record.ByteSizeLong() - apart + key_bytes_max <= record_bytes_max;
}

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= name_bytes_max &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < '\x7f'; });
}

bool is_short_name(std::string_view text) {
  return is_name(text) && accounts::local_name(text).size() <= short_name_bytes_max &&
         text.find('/') == std::string_view::npos;
}

std::string object_item(std::string_view bucket_id, std::string_view key) {
  return std::string(bucket_id).append(key);
}

v1::CommandReply reply(status::Status code, std::uint64_t tick) {
  v1::CommandReply answer;
  answer.set_status(code);
  answer.set_tick(tick);
  return answer;
}

}  // namespace dunlin::machine
