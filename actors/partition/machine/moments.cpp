// How a partition shows a backup its rows as they were at one moment, while it goes on
// (docs/decisions/0033).
#include "actors/partition/machine/bodies.hpp"
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/history.hpp"
#include "actors/partition/machine/undo_log.hpp"
#include "runtime/observe/reached.hpp"

#include <map>
#include <utility>

namespace dunlin::machine {

namespace {

/// Longer than it takes to reach all partitions, shorter than clients wait.
constexpr std::int64_t writes_held_ms = 2000;
constexpr std::int64_t moment_lease_ms = 120'000;
constexpr std::size_t formers_tidied_at_once = 500;
constexpr std::size_t moment_page_bytes = 512U << 10U;

void end_moment(context& at) {
  at.state.clear_moment();
  at.state.set_formers_left(true);
}

void tidy_formers(context& at) {
  std::vector<std::string> rows;
  each(at.store, table::meta, former_prefix, [&](std::string_view row, std::string_view) {
    rows.emplace_back(row);
    return rows.size() < formers_tidied_at_once;
  });
  const auto of_objects = former_row(table::objects, {});
  for (const auto& row : rows) {
    at.store.erase(table::meta, row);
    if (!row.starts_with(of_objects)) continue;
    const auto key = row.substr(of_objects.size());
    if (!at.store.get(table::objects, key)) at.store.erase(table::bodies, key);
  }
  at.state.set_formers_left(rows.size() == formers_tidied_at_once);
}

status::Status may_begin_moment(const context& at, std::int64_t back_to_ms) {
  if (back_to_ms != 0 && !history_reaches(at, back_to_ms)) return status::NO_SUCH_VERSION;
  if (at.state.has_moment()) return status::IN_USE;
  if (at.state.formers_left()) return status::TOO_MUCH_AT_ONCE;
  // A taker would free pages that the moment names.
  const auto& ranges = at.state.ranges();
  return ranges.part() != v1::RangeState::NONE || ranges.untidy() ? status::PRECONDITION_FAILED
                                                                  : status::OK;
}

status::Status begin_moment(context& at, std::uint64_t id, std::int64_t back_to_ms) {
  if (const auto code = may_begin_moment(at, back_to_ms); code != status::OK) return code;
  auto& moment = *at.state.mutable_moment();
  moment.set_id(id);
  moment.set_tick(at.state.tick());
  moment.set_renewed_ms(at.elapsed_ms());
  moment.set_holds_writes(true);
  moment.set_back_to_ms(back_to_ms);
  if (back_to_ms != 0) moment.set_undone_to(undo_row(at.state.leader_time_ms() + 1));
  if (!at.root()) *moment.mutable_range() = at.own_range();
  return status::OK;
}

status::Status take_step(context& at, const v1::MomentCommand& command) {
  using step = v1::MomentCommand;
  if (command.step() == step::PROBE) return may_begin_moment(at, command.back_to_ms());
  if (command.step() == step::BEGIN) return begin_moment(at, command.id(), command.back_to_ms());
  const auto is_held = at.state.has_moment() && at.state.moment().id() == command.id();
  if (command.step() == step::END) {
    if (is_held) end_moment(at);
    return at.state.formers_left() ? status::TOO_MUCH_AT_ONCE : status::OK;
  }
  if (!is_held) return status::NO_SUCH_KEY;
  auto& moment = *at.state.mutable_moment();
  if (moment.holds_writes() != (command.step() == step::GO_ON)) return status::PRECONDITION_FAILED;
  moment.set_holds_writes(false);
  moment.set_renewed_ms(at.elapsed_ms());
  if (command.step() == step::KEEP) return keep_history(at, command.keep_ms());
  return command.step() == step::REWIND ? rewind(at) : status::OK;
}

/// Some rows in order, and whether more follow.
struct row_run {
  std::map<std::string, std::string> rows;
  bool more = false;
};

/// Keys without `lead`.
row_run some_rows(const context& at, table where, const std::string& lead,
                  const v1::ReadMoment& query) {
  row_run found;
  std::size_t bytes = 0;
  const auto prefix = lead + query.prefix();
  at.store.scan(where, std::max(prefix, lead + query.from()), [&](auto key, auto value) {
    if (!key.starts_with(prefix)) return false;
    found.more = found.rows.size() == items_max || bytes > moment_page_bytes;
    bytes += key.size() + value.size();
    if (!found.more) found.rows.emplace(key.substr(lead.size()), value);
    return !found.more;
  });
  return found;
}

/// `next`: the least key that was not looked at; empty: all were.
std::map<std::string, std::string> rows_at_moment(const context& at, const v1::ReadMoment& query,
                                                  std::string& next) {
  const auto where = static_cast<table>(query.table());
  auto now = some_rows(at, where, {}, query);
  const auto former = some_rows(at, table::meta, former_row(where, {}), query);
  for (const auto* run : {&std::as_const(now), &former})
    if (run->more && (next.empty() || run->rows.rbegin()->first < next))
      next = run->rows.rbegin()->first + '\0';
  for (const auto& [key, value] : former.rows)
    if (value.empty())
      now.rows.erase(key);
    else
      now.rows[key] = value.substr(1);
  if (!next.empty()) now.rows.erase(now.rows.lower_bound(next), now.rows.end());
  return std::move(now.rows);
}

/// False: it has a body, which is damaged.
bool attach_body(const context& at, v1::RangePage::Row& row) {
  current_object version{row.key(), context::parse<v1::ObjectRecord>(row.value())};
  if (!load_body(at, version)) return false;
  if (version.record.has_body()) row.set_body(version.record.body().bytes());
  return true;
}

}  // namespace

// The time of a new leader may stand still for a while, and writes would wait with it.
void age_moment(context& at, bool new_leader) {
  if (at.state.has_moment()) {
    const auto& moment = at.state.moment();
    const auto age_ms = at.elapsed_ms() - moment.renewed_ms();
    const auto lapses =
        moment.holds_writes() ? new_leader || age_ms > writes_held_ms : age_ms > moment_lease_ms;
    if (lapses || (moment.back_to_ms() != 0 && !history_reaches(at, moment.back_to_ms())))
      end_moment(at);
  }
  if (at.state.formers_left()) tidy_formers(at);
}

bool is_held_back(const context& at, const v1::Command& command) {
  return at.state.moment().holds_writes() && !command.envelope().has_moment();
}

v1::CommandReply apply(context& at, const v1::MomentCommand& command) {
  if (command.id() == 0 || !v1::MomentCommand::Step_IsValid(command.step()))
    return reply(status::INVALID);
  return reply(take_step(at, command));
}

status::Status answer(const context& at, const v1::ReadMoment& query, v1::QueryReply& reply) {
  if (!at.state.has_moment() || at.state.moment().id() != query.id()) return status::NO_SUCH_KEY;
  const auto where = static_cast<table>(query.table());
  if (!find_table(query.table()) || !is_saved(where, at.root())) return status::INVALID;
  if (!at.state.moment().undone_to().empty()) return status::PRECONDITION_FAILED;
  auto& page = *reply.mutable_range_page();
  auto& next = *page.mutable_to()->mutable_from();
  std::size_t bytes = 0;
  for (auto& [key, value] : rows_at_moment(at, query, next)) {
    v1::RangePage::Row row;
    row.set_key(key);
    row.set_value(std::move(value));
    const auto sound = where != table::objects || attach_body(at, row);
    bytes += row.ByteSizeLong();
    if (!page.rows().empty() && (!sound || bytes > moment_page_bytes)) {
      next = key;
      break;
    }
    if (!sound && !query.with_damage()) {
      reply.set_damaged_row(key);
      return status::BODY_DAMAGED;
    }
    *page.add_rows() = std::move(row);
  }
  page.set_more(!next.empty());
  return status::OK;
}

}  // namespace dunlin::machine
