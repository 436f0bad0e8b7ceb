/// KEY CENSUS: which sealing keys the objects of a partition need. It is kept in memory only. It
/// reads all rows once, in small steps, and then follows the writes.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/storage/kv_store.hpp"

#include <map>
#include <optional>
#include <string>

namespace dunlin::machine {

class key_census {
public:
  /// Called for each version that is written.
  void note(std::string_view row, const v1::ObjectRecord& record);
  /// Reads the next rows. It starts again when an example has been deleted, or `range` has changed.
  void step(kv_store& store, const v1::HashRange& range);
  bool is_complete() const { return !next_row_ && !again_; }
  /// Maps the name of each key to the row of one version that needs it.
  const std::map<std::string, std::string>& examples() const { return examples_; }

private:
  std::map<std::string, std::string> examples_;
  std::optional<std::string> next_row_ = "";  // none: all rows have been read
  std::string range_;
  bool again_ = false;
};

}  // namespace dunlin::machine
