// Whether all replicas hold the same rows: hashed range by range, each at its own place in the log,
// and put right there where one has other rows than most.
#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/commands.hpp"
#include "messages/bucket_hash.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace dunlin::machine {

static constexpr std::size_t digests_max = 4;
static constexpr std::uint32_t rows_max = 4096;  ///< of one comparison, whatever is asked for
static constexpr std::uint32_t bytes_max = 512u << 10;
/// Of rows that the leader does not have; what is left the next comparison finds.
static constexpr std::size_t erased_at_once = 20'000;
static constexpr std::string_view state_row = "state";
static constexpr std::string_view compared_row = "compared";  // where the newest range began

static bool is_compared(std::uint32_t number) {
  const auto* spec = find_table(number);
  return spec && spec->comparison == compared::yes;
}

using place = std::pair<int, std::string>;  // table, key

static place to_place(const v1::RowPlace& from) {
  return {static_cast<int>(from.table()), from.key()};
}

static bool is_place(const v1::RowPlace& where) { return is_compared(where.table()); }

/// Rows from one place on until `visit` answers false. Without the record of the state, which
/// changes with every entry: its counters are compared by themselves.
template <class Visit>
static void each_from(kv_store& store, const place& from, Visit visit) {
  bool more = true;
  for (const auto& spec : catalog()) {
    const auto where = spec.id;
    const auto number = static_cast<int>(where);
    if (!more || number < from.first || spec.comparison == compared::no) continue;
    store.scan(where, number == from.first ? from.second : std::string{},
               [&](std::string_view key, std::string_view value) {
                 if (where == table::meta && key == state_row) return true;
                 return more = visit(place{number, std::string(key)}, value);
               });
  }
}

/// What every replica must have in common. Replicas that applied a configuration under the first
/// release have none.
static v1::PartitionState shared_state(const context& at) {
  auto shared = at.state;
  shared.clear_partition();
  shared.clear_applied_index();
  shared.clear_applied_term();
  shared.clear_configuration();
  return shared;
}

static void add_text(std::string& to, std::string_view text) {
  to += keys::number(text.size());
  to += text;
}

/// Where the comparison is said to go on, or where the newest one was; kept for the next leader.
static v1::RowPlace begin_of(context& at, const v1::CompareStates& command) {
  const auto last = at.get<v1::RowPlace>(table::meta, compared_row);
  if (!command.has_from()) return last.value_or(v1::RowPlace{});
  if (!last || to_place(*last) != to_place(command.from()))
    at.put(table::meta, compared_row, command.from());
  return command.from();
}

v1::CommandReply apply(context& at, const v1::CompareStates& command) {
  if (!is_place(command.from())) return reply(status::INVALID);
  v1::StateDigest range;
  range.set_index(at.state.applied_index() + 1);
  *range.mutable_from() = begin_of(at, command);
  auto seen = shared_state(at).SerializeAsString();
  std::uint32_t rows = 0;
  const auto enough = std::min(command.rows_max(), rows_max);
  const auto enough_bytes = std::min(command.bytes_max(), bytes_max);
  each_from(at.store, to_place(range.from()), [&](const place& row, std::string_view value) {
    if (rows > 0 && (rows >= enough || seen.size() > enough_bytes)) {
      range.mutable_end()->set_table(static_cast<std::uint32_t>(row.first));
      range.mutable_end()->set_key(row.second);
      return false;
    }
    ++rows;
    seen += static_cast<char>(row.first);
    add_text(seen, row.second);
    add_text(seen, value);
    if (!command.with_rows()) return true;
    auto& copy = *range.add_rows();
    copy.set_table(static_cast<std::uint32_t>(row.first));
    copy.set_key(row.second);
    copy.set_value(std::string(value));
    return true;
  });
  range.set_hash(bucket_hash(seen));
  if (command.with_rows()) *range.mutable_state() = shared_state(at);
  auto answer = reply(status::OK, at.state.tick());
  *answer.mutable_digest() = range;
  range.clear_rows();
  range.clear_state();
  at.digests.push_back(std::move(range));
  if (at.digests.size() > digests_max) at.digests.pop_front();
  return answer;
}

static void take_state(context& at, v1::PartitionState is) {
  is.set_partition(at.state.partition());
  is.set_applied_index(at.state.applied_index());
  is.set_applied_term(at.state.applied_term());
  *is.mutable_configuration() = at.state.configuration();
  if (!at.state.has_configuration()) is.clear_configuration();
  at.state = std::move(is);
}

v1::CommandReply apply(context& at, const v1::RestoreRows& command) {
  const auto& range = command.range();
  const auto strays = std::any_of(range.rows().begin(), range.rows().end(),
                                  [](const auto& row) { return !is_compared(row.table()); });
  if (strays || !is_place(range.from()) || !is_place(range.end())) return reply(status::INVALID);
  if (range.index() != at.state.applied_index()) return reply(status::PRECONDITION_FAILED);
  std::map<place, std::string_view> wanted;
  for (const auto& row : range.rows())
    wanted.emplace(place{static_cast<int>(row.table()), row.key()}, row.value());
  std::vector<place> strange;
  each_from(at.store, to_place(range.from()), [&](const place& row, std::string_view value) {
    if (range.has_end() && row >= to_place(range.end())) return false;
    const auto found = wanted.find(row);
    if (found == wanted.end())
      strange.push_back(row);
    else if (found->second == value)
      wanted.erase(found);  // as it should be
    return strange.size() < erased_at_once;
  });
  if (!strange.empty() || !wanted.empty()) DUNLIN_REACHED("machine.rows_restored");
  for (const auto& [where, key] : strange) {
    at.store.erase(static_cast<table>(where), key);
    if (static_cast<table>(where) == table::objects) at.store.erase(table::bodies, key);
  }
  for (const auto& [row, value] : wanted)
    at.store.put(static_cast<table>(row.first), row.second, value);
  take_state(at, range.state());
  return reply(status::OK, at.state.tick());
}

}  // namespace dunlin::machine
