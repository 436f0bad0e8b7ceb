#include "actors/partition/machine/pending_rows.hpp"

namespace dunlin::machine {

using replication::Pending;

pending_name pending_name::of_row(std::string_view row) {
  auto tail = keys::read_tail(row);
  const auto end = tail ? tail->rest.find('\0') : std::string_view::npos;
  if (end == std::string_view::npos || end + 2 > tail->rest.size())
    throw store_error(ec::damaged, "the key of a pending row cannot be read");
  return {std::string(row.substr(sizeof(std::uint64_t), keys::id_bytes)), std::move(tail->key),
          std::string(tail->rest.substr(0, end)),
          static_cast<replication::Kind>(tail->rest[end + 1]),
          std::string(tail->rest.substr(end + 2))};
}

std::string pending_name::prefix() const {
  return keys::object_key(bucket_id, key).append(lane) + '\0';
}

std::string age_prefix(std::string_view bucket_id, std::string_view lane) {
  return ("a" + keys::bucket(bucket_id)).append(lane) + '\0';
}

Pending pending_in(std::string_view value) {
  return context::parse<Pending>(context::parse<v1::ModuleRecord>(value).payload());
}

std::optional<Pending> find_pending(const context& at, const pending_name& name) {
  const auto value = at.store.get(pending_table, name.row());
  if (!value) return std::nullopt;
  return pending_in(*value);
}

void store_pending(context& at, const pending_name& name, const Pending& pending) {
  v1::ModuleRecord record;
  record.set_payload(pending.SerializeAsString());
  at.put(pending_table, name.row(), record);
}

Pending changed_now(const context& at, std::optional<Pending> before, std::uint64_t bytes) {
  if (!before) {
    before.emplace().set_since_ms(at.state.leader_time_ms());
    before->set_since_tick(at.state.tick());
  }
  before->set_last_ms(at.state.leader_time_ms());
  before->set_tick(at.state.tick());
  before->set_bytes(bytes);
  return std::move(*before);
}

void index_pending(kv_store& store, std::string_view row, std::optional<std::string_view> value) {
  const auto former = store.get(pending_table, row);
  if (!former && !value) return;
  const auto was = pending_in(former.value_or("")), is = pending_in(value.value_or(""));
  if (former && value && was.since_ms() == is.since_ms() && was.bytes() == is.bytes()) return;
  const auto name = pending_name::of_row(row);
  const auto by_age = [&](const Pending& one) {
    return (age_prefix(name.bucket_id, name.lane) + keys::number(one.since_ms()))
        .append(row.substr(sizeof(std::uint64_t) + keys::id_bytes));
  };
  if (former) store.erase(pending_index, by_age(was));
  if (value) store.put(pending_index, by_age(is), keys::number(is.bytes()));
  const auto lag_row = lag_prefix(name.bucket_id) + name.lane;
  auto lag = context::parse<replication::Lag>(store.get(pending_index, lag_row).value_or(""));
  lag.set_rows(lag.rows() + (value ? 1 : 0) - (former ? 1 : 0));
  lag.set_bytes(lag.bytes() + is.bytes() - was.bytes());
  if (lag.rows() > 0)
    store.put(pending_index, lag_row, lag.SerializeAsString());
  else
    store.erase(pending_index, lag_row);
}

}  // namespace dunlin::machine
