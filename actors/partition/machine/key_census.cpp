#include "actors/partition/machine/key_census.hpp"

#include "runtime/kms/sealing.hpp"

#include <utility>

namespace dunlin::machine {

static constexpr std::size_t census_rows_at_once = 256, census_keys_max = 256;

void key_census::note(std::string_view row, const v1::ObjectRecord& record) {
  const auto name = kms::sealing_key_needed(record.encryption());
  if (!name.empty() && examples_.size() < census_keys_max) examples_.try_emplace(name, row);
}

void key_census::step(kv_store& store, const v1::HashRange& range) {
  // Rewrapping gives a version another key.
  const auto is_gone = [&](const auto& one) {
    v1::ObjectRecord example;
    const auto value = store.get(table::objects, one.second);
    return !value || (example.ParseFromString(*value) &&
                      kms::sealing_key_needed(example.encryption()) != one.first);
  };
  if (std::erase_if(examples_, is_gone) > 0) again_ = true;
  if (const auto now = range.SerializeAsString(); std::exchange(range_, now) != now) again_ = true;
  if (!next_row_ && !again_) return;
  const auto from = std::exchange(next_row_, std::nullopt).value_or("");
  if (from.empty()) again_ = false;
  auto left = census_rows_at_once;
  v1::ObjectRecord record;
  store.scan(table::objects, from, [&](std::string_view row, std::string_view value) {
    if (left-- == 0)
      next_row_ = row;
    else if (record.ParseFromArray(value.data(), static_cast<int>(value.size())))
      note(row, record);
    return !next_row_;
  });
}

}  // namespace dunlin::machine
