// How a partition's bytes, or its requests, lie among its keys: by that a steward chooses where to
// cut it (docs/decisions/0035).
#include "actors/partition/machine/bucket_sums.hpp"
#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/partition_machine.hpp"
#include "actors/partition/machine/versions.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

namespace machine {

namespace {

/// Clients wait behind them.
constexpr std::size_t rows_weighed_at_once = 2000;
constexpr std::size_t marks_an_answer = 64;

void add_mark(const context& at, const spot& where, v1::QueryReply& to) {
  auto& mark = *to.add_marks();
  mark.set_item(where.item);
  mark.set_whole(!at.sums->is_complete() && rules_of(at, where.bucket_id()).has_quota());
}

spot spot_of_row(std::string_view row) {
  const auto tail = keys::read_tail(row);
  if (!tail) throw store_error(ec::damaged, "a key cannot be read");
  return spot::of(row.substr(sizeof(std::uint64_t), keys::id_bytes), tail->key);
}

}  // namespace

status::Status answer(const context& at, const v1::Weigh& query, v1::QueryReply& reply) {
  if (at.root()) return status::INVALID;
  std::vector<std::pair<std::string, std::uint64_t>> rows;
  for (const auto& spec : catalog()) {
    if (!spec.weigh) continue;
    const auto enough = rows.size() + rows_weighed_at_once + 1;
    at.store.scan(spec.id, std::max(query.from(), first_row(at.own_range(), spec.id)),
                  [&](std::string_view row, std::string_view value) {
                    if (!lies_in(at.own_range(), row)) return false;
                    rows.emplace_back(row, row.size() + spec.weigh(value));
                    return rows.size() < enough;
                  });
  }
  std::ranges::sort(rows);
  if (rows.size() > rows_weighed_at_once) {
    reply.set_truncated(true);
    reply.set_next_after(rows[rows_weighed_at_once].first);
    rows.resize(rows_weighed_at_once);
  }
  const auto stride = rows.size() / marks_an_answer + 1;
  for (std::size_t place = 0; const auto& [row, weight] : rows) {
    if (place++ % stride == 0) add_mark(at, spot_of_row(row), reply);
    auto& mark = *reply.mutable_marks()->rbegin();
    mark.set_weight(mark.weight() + weight);
  }
  return status::OK;
}

}  // namespace machine

v1::QueryReply partition_machine::weigh(const std::vector<std::string>& items) const {
  v1::QueryReply reply;
  reply.set_partition(id());
  for (const auto& item : items) {
    const auto where = spot::of_item(item);
    if (context_->owns(where.bucket_id(), where.key()) != v1::CommandReply::OK) continue;
    machine::add_mark(*context_, where, reply);
    reply.mutable_marks()->rbegin()->set_weight(1);
  }
  return reply;
}

}  // namespace dunlin
