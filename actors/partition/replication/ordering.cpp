// Where a replica goes among the versions of its key (docs/decisions/0063).
#include "actors/partition/replication/operations.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::replication {
namespace {

using namespace machine;

/// A late replica takes at most this share of a gap, so that a long backlog fits behind it.
constexpr std::uint64_t gap_shares = 1024;

/// Every bucket that holds a version gives it the same rank, whatever id it has there.
auto rank_of(const v1::ObjectRecord& version) {
  const auto is_replica = version.replication() == v1::ObjectRecord::REPLICA;
  std::string headers;
  for (const auto* all : {&version.content_headers(), &version.user_metadata()})
    for (const auto& one : *all)
      headers += one.SerializeAsString();
  return std::tuple(version.modified_ms(),
                    is_replica ? version.origin().place() : place_of(version), version.etag(),
                    std::move(headers));
}

std::optional<current_object> find_at_or_below(const context& at, object_name name,
                                               std::uint64_t place) {
  std::optional<current_object> found;
  at.store.scan(table::objects, keys::version(name.bucket_id, name.key, place),
                [&](std::string_view row, std::string_view value) {
                  if (row.starts_with(keys::object_key(name.bucket_id, name.key)))
                    found = {std::string(row), context::parse<v1::ObjectRecord>(value)};
                  return false;
                });
  return found;
}

}  // namespace

bool ranks_below(const v1::ObjectRecord& one, const v1::ObjectRecord& other) {
  return rank_of(one) < rank_of(other);
}

// A key may have millions of versions, so this bisects their places.
version_gap find_gap(const context& at, object_name name, const v1::ObjectRecord& replica) {
  auto newest = find_newest(at, name);
  if (!newest || !ranks_below(replica, newest->record) || planted<"late_replica_on_top">())
    return {std::move(newest), std::nullopt};
  version_gap gap{std::nullopt, std::move(newest)};
  for (std::uint64_t low = 1; low < place_of(gap.newer->record);) {
    const auto middle = low + ((place_of(gap.newer->record) - low) / 2);
    auto found = find_at_or_below(at, name, middle);
    if (found && ranks_below(replica, found->record)) {
      gap.newer = std::move(found);
    } else {
      gap.older = std::move(found);
      low = middle + 1;
    }
  }
  return gap;
}

std::uint64_t choose_place(context& at, object_name name, const v1::ObjectRecord& replica) {
  const auto gap = find_gap(at, name, replica);
  const auto low = gap.older ? place_of(gap.older->record) : 0;
  const auto own = replica.place();
  // A null version that was deleted is still looked for at its place.
  const auto newest = find_newest(at, name);
  const auto null_place = newest ? null_place_of(newest->record) : 0;
  if (!gap.newer)
    return low < own && own != null_place ? own : next_place(at, gap.older, replica.modified_ms());
  DUNLIN_REACHED("replication.late_replica");
  const auto high = place_of(gap.newer->record);
  // The replica's own id must leave room for the versions that may follow it in the time left.
  const auto left_ms =
      std::min<std::uint64_t>(gap.newer->record.modified_ms() - replica.modified_ms(), gap_shares);
  if (low < own && own + (left_ms * 3 / 4) < high && own != null_place) return own;
  const auto later_ms = replica.modified_ms() - (gap.older ? gap.older->record.modified_ms() : 0);
  auto place = low + 1 + std::min<std::uint64_t>(later_ms, (high - low) / gap_shares);
  // If the gap is full, the nearest free place below it is the best that is left.
  for (std::size_t tried = 0; place > 0 && tried < items_max; ++tried, --place)
    if (place != null_place && !find_at(at, name, place)) return place;
  return 0;
}

}  // namespace dunlin::replication
