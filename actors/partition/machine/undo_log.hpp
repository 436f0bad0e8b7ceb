/// UNDO LOG: a partition's store, which notes when each row changed and what it was before, while
/// the partition keeps a history (docs/decisions/0037). Internal to the machine.
#pragma once

#include "actors/partition/machine/store_layer.hpp"
#include "messages/dunlin/v1/stored.pb.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace dunlin::machine {

/// In table::meta; the time follows, the table and the key. The value is as of a former row.
inline constexpr std::string_view undo_prefix = "undo/";
/// No entry of that time is less.
std::string undo_row(std::int64_t time_ms);

struct undo_place {
  std::int64_t time_ms = 0;
  table where{};
  std::string_view key;
};
/// None: it is no row of the log.
std::optional<undo_place> read_undo_row(std::string_view row);

/// The entries about objects and parts have a second row, by which a rewind finds them. It begins
/// with this, where `rows` is the start of all rows of a key or an upload. The time and the rest of
/// the row follow. Its value is empty if the row did not exist.
std::string undo_index(table where, std::string_view rows);

/// Whether table::bodies has the body of the version that was erased, under the entry's own row.
bool has_own_body(std::string_view entry);

class undo_log final : public store_layer {
public:
  using store_layer::store_layer;

  /// It says whether a history is kept and what time it is, and outlives this.
  void follow(const v1::PartitionState& state) { state_ = &state; }
  void pause(bool yes) { paused_ = yes; }
  /// Entries since the last call.
  std::size_t take_count() { return std::exchange(count_, 0); }

  void put(table where, std::string_view key, std::string_view value) override;
  void erase(table where, std::string_view key) override;

private:
  bool logs(table where) const;
  /// Answers the entry's row.
  std::string log(table where, std::string_view key);
  void log_body(std::string_view key);
  void index(std::string_view row, std::string_view entry);

  const v1::PartitionState* state_ = nullptr;
  bool paused_ = true;
  std::size_t count_ = 0;
};

}  // namespace dunlin::machine
