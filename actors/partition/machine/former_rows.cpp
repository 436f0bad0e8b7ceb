#include "actors/partition/machine/former_rows.hpp"

#include "actors/partition/machine/undo_log.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::machine {

std::string former_row(table where, std::string_view key) {
  return (std::string(former_prefix) + static_cast<char>(where)).append(key);
}

bool former_rows::keep(table where, std::string_view key) {
  if (!state_->has_moment() || paused_ || !is_saved(where, state_->partition() == 0)) return false;
  const auto row = former_row(where, key);
  if (const auto kept = below().get(table::meta, row)) return !kept->empty();
  DUNLIN_REACHED("machine.former_row_kept");
  const auto value = below().get(where, key);
  below().put(table::meta, row, value ? '=' + *value : std::string{});
  return value.has_value();
}

void former_rows::put(table where, std::string_view key, std::string_view value) {
  if (!planted(bug::later_row_backed_up)) keep(where, key);
  below().put(where, key, value);
}

void former_rows::erase(table where, std::string_view key) {
  const auto is_body = where == table::bodies && !read_undo_row(key);
  if (keep(is_body ? table::objects : where, key) && is_body) return;
  below().erase(where, key);
}

}  // namespace dunlin::machine
