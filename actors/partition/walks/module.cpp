#include "actors/partition/walks/module.hpp"

#include "messages/bucket_hash.hpp"
#include "messages/walks/protocol.hpp"

#include <algorithm>

namespace dunlin::walks {
namespace {

using machine::status;

constexpr table order_table{61};
constexpr std::string_view running_rows = "running/", ended_rows = "ended/";
constexpr std::size_t running_max = 256, ended_max = 256;
constexpr std::ptrdiff_t running_of_account_max = 16;

std::string row_of(std::string_view kind, const Order& of) {
  return std::string(kind) + of.bucket_id() + keys::number(bucket_hash(of.prefix())) +
         (of.has_rewind() ? "/rewind" : "");
}

std::optional<Order> find_order(const machine::module_reader& rows, std::string_view kind,
                                const Order& named) {
  const auto row = rows.get(order_table, row_of(kind, named));
  if (!row) return {};
  auto order = machine::context::parse<Order>(row->payload());
  return order.prefix() == named.prefix() ? std::optional(std::move(order)) : std::nullopt;
}

std::vector<Order> list_orders(const machine::module_reader& rows, std::string_view kind) {
  std::vector<Order> all;
  rows.scan_prefix(order_table, kind, kind, [&](std::string_view, const v1::ModuleRecord& row) {
    auto& one = all.emplace_back(machine::context::parse<Order>(row.payload()));
    one.clear_caller();
    one.clear_position();
    one.clear_progress();
    return true;
  });
  return all;
}

status::Status put_order(machine::module_writer& rows, std::string_view kind, const Order& order) {
  v1::ModuleRecord record;
  record.set_payload(order.SerializeAsString());
  return rows.put(order_table, row_of(kind, order), record);
}

status::Status store_order(machine::module_writer& rows, Order order) {
  const auto has_ended = order.progress().state() != Progress::RUNNING;
  order.set_step(rows.next_tick());
  order.set_saved_ms(rows.now_ms());
  if (has_ended) {
    order.clear_caller();
    order.clear_position();
  }
  const auto code = put_order(rows, has_ended ? ended_rows : running_rows, order);
  if (code != status::OK) return code;
  rows.erase(order_table, row_of(has_ended ? running_rows : ended_rows, order));
  if (const auto all = has_ended ? list_orders(rows, ended_rows) : std::vector<Order>();
      all.size() > ended_max)
    rows.erase(order_table, row_of(ended_rows, *std::ranges::min_element(all, {}, &Order::step)));
  return status::OK;
}

status::Status start_order(machine::module_writer& rows, Order order) {
  const auto all = list_orders(rows, running_rows);
  const auto overlaps = [&](const Order& one) {
    return one.has_rewind() && one.bucket_id() == order.bucket_id() &&
           (one.prefix().starts_with(order.prefix()) || order.prefix().starts_with(one.prefix()));
  };
  if (order.has_rewind() && std::ranges::any_of(all, overlaps)) return status::IN_USE;
  if (all.size() >= running_max ||
      std::ranges::count(all, order.account(), &Order::account) >= running_of_account_max ||
      rows.get(order_table, row_of(running_rows, order)))
    return status::AT_LIMIT;
  order.set_begun_ms(rows.now_ms());
  return store_order(rows, std::move(order));
}

status::Status save_order(machine::module_writer& rows, const Order& running, Order saved) {
  if (running.step() != saved.step()) return status::PRECONDITION_FAILED;
  if (running.is_stopping() && saved.progress().state() == Progress::RUNNING)
    saved.mutable_progress()->set_state(Progress::CANCELLED);
  saved.clear_is_stopping();
  return store_order(rows, std::move(saved));
}

bool have_one_goal(const Rewind& a, const Rewind& b) {
  return a.to_ms() == b.to_ms() && a.snapshot() == b.snapshot();
}

status::Status change_order(machine::module_writer& rows, const Command& command, Reply&) {
  if (!rows.partition().root()) return status::INVALID;
  const auto& given = command.order();
  auto running = find_order(rows, running_rows, given);
  if (command.action() == Command::START && !running) return start_order(rows, given);
  if (command.action() == Command::START && running->is_stopping()) return status::AT_LIMIT;
  if (command.action() == Command::START)
    return have_one_goal(running->rewind(), given.rewind()) ? status::OK : status::IN_USE;
  if (command.action() == Command::SAVE)
    return running ? save_order(rows, *running, given) : status::PRECONDITION_FAILED;
  if (!running) return status::NO_SUCH_KEY;
  // The step stays, so that the turn that is under way can still save its counts.
  running->set_is_stopping(true);
  return put_order(rows, running_rows, *running);
}

status::Status read_orders(const machine::module_reader& rows, const Query& query, Reply& reply) {
  if (!rows.partition().root()) return status::INVALID;
  reply.set_now_ms(rows.now_ms());
  if (query.named().bucket_id().empty())
    for (auto& one : list_orders(rows, running_rows))
      *reply.add_orders() = std::move(one);
  for (const auto kind : {running_rows, ended_rows})
    if (auto found = find_order(rows, kind, query.named())) *reply.add_orders() = std::move(*found);
  return status::OK;
}

}  // namespace

// Backups leave the table out, because an order must not empty what has just been restored.
machine::module_spec order_commands() {
  using namespace machine;
  return {protocol,
          {{order_table, "walks", since_release{23}, placed::in_root, in_backups::no, compared::yes,
            keeps_bucket::no, pages_of::nothing, not_weighed, not_in_quota}},
          change_order,
          read_orders};
}

}  // namespace dunlin::walks
