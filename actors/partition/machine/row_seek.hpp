/// Steps through the rows of one bucket, for walks that read other rows in between.
#pragma once

#include "actors/partition/machine/context.hpp"

namespace dunlin::machine {

/// Moves the cursor to the bucket's first row at or after it, and returns the value. The cursor has
/// a key, a suffix, and a part within its row. Scans cannot nest, so each reads one row.
template <class Cursor>
std::optional<std::string> seek_row(const context& at, table where, const std::string& bucket_id,
                                    Cursor& cursor) {
  std::optional<std::string> found;
  const auto first = keys::object_key(bucket_id, cursor.key()) + cursor.suffix();
  at.store.scan(where, first, [&](std::string_view row, std::string_view value) {
    const auto tail =
        row.starts_with(keys::bucket(bucket_id)) ? keys::read_tail(row) : std::nullopt;
    if (!tail) return false;
    if (row != first) cursor.clear_part();
    cursor.set_key(tail->key);
    cursor.set_suffix(std::string(tail->rest));
    found = value;
    return false;
  });
  return found;
}

}  // namespace dunlin::machine
