/// FORMER ROWS: a partition's store, which keeps what a row was before its first change while a
/// backup holds a moment (docs/decisions/0033). Internal to the machine.
#pragma once

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/store_layer.hpp"
#include "messages/dunlin/v1/stored.pb.h"

#include <string>
#include <string_view>

namespace dunlin::machine {

/// In table::meta. The value is empty if the row was not there, else one byte and what it held.
inline constexpr std::string_view former_prefix = "former/";
std::string former_row(table where, std::string_view key);

class former_rows final : public store_layer {
public:
  using store_layer::store_layer;

  /// It says whether a moment is held, and outlives this.
  void follow(const v1::PartitionState& state) { state_ = &state; }
  void pause(bool yes) { paused_ = yes; }

  void put(table where, std::string_view key, std::string_view value) override;
  /// The body of a former row stays until that goes.
  void erase(table where, std::string_view key) override;

private:
  /// True: the row was there at the moment that is held.
  bool keep(table where, std::string_view key);

  const v1::PartitionState* state_ = nullptr;
  bool paused_ = false;
};

}  // namespace dunlin::machine
