/// CHANGE NOTES: a partition's store, which notes each row that changes in the range that the
/// partition is giving away: these are read again (docs/decisions/0032). Internal to the machine.
#pragma once

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/store_layer.hpp"
#include "messages/dunlin/v1/stored.pb.h"

#include <array>
#include <string>
#include <string_view>

namespace dunlin::machine {

/// Returns the tables whose keys begin with their bucket, in the order in which a split copies
/// them.
std::vector<table> bucket_tables();

/// Of a row of one of these. That of a whole bucket lies in each range that has a piece of it.
bool lies_in(const v1::HashRange& range, std::string_view row);
/// No row of the table that lies in the range is less.
std::string first_row(const v1::HashRange& range, table where);
bool lies_in(const v1::HashRange& range, const v1::GarbageRecord& garbage);
/// Whether a row of any table goes with the range.
bool goes_with(const v1::HashRange& range, table where, std::string_view row,
               std::string_view value);

/// In table::meta; a number follows, and the value is a v1::RowPlace.
inline constexpr std::string_view note_prefix = "changed/";
std::string note_row(std::uint64_t number);

class change_notes final : public store_layer {
public:
  using store_layer::store_layer;

  /// It says what is given, counts the notes, and outlives this.
  void follow(v1::PartitionState& state) { state_ = &state; }
  void pause(bool yes) { paused_ = yes; }

  void put(table where, std::string_view key, std::string_view value) override;
  void erase(table where, std::string_view key) override;

private:
  bool gives() const { return state_->ranges().part() == v1::RangeState::GIVES && !paused_; }
  bool is_given(table where, std::string_view key) const;
  void note(table where, std::string_view key);

  v1::PartitionState* state_ = nullptr;
  bool paused_ = false;
};

}  // namespace dunlin::machine
