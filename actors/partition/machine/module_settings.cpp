#include "actors/partition/machine/module_settings.hpp"

#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/directory.hpp"

#include <algorithm>

namespace dunlin::machine {

static status::Status replace_module_setting(
    const context& at, google::protobuf::RepeatedPtrField<v1::ModuleSetting>& all,
    const v1::ModuleSetting& setting) {
  if (at.state.release() < setting.release()) return status::INVALID;
  const auto old = std::ranges::find(all, setting.module(), &v1::ModuleSetting::module);
  if (old != all.end()) all.erase(old);
  if (!setting.value().empty()) *all.Add() = setting;
  std::size_t bytes = 0;
  for (const auto& one : all)
    bytes += one.ByteSizeLong();
  return bytes <= module_settings_bytes_max ? status::OK : status::AT_LIMIT;
}

status::Status set_bucket_setting(context& at, std::string_view name, std::string_view id,
                                  const v1::ModuleSetting& setting) {
  if (!at.root()) return status::WRONG_PARTITION;
  auto bucket = find_bucket(at, name);
  if (!bucket || bucket->id() != id || !is_served(*bucket)) return status::NO_SUCH_BUCKET;
  const auto code = replace_module_setting(at, *bucket->mutable_module_settings(), setting);
  if (code == status::OK) store_bucket(at, *bucket);
  return code;
}

status::Status set_cluster_setting(context& at, const v1::ModuleSetting& setting) {
  if (!at.root()) return status::WRONG_PARTITION;
  auto map = find_cluster_map(at);
  if (!map) return status::NO_SUCH_KEY;
  const auto code = replace_module_setting(at, *map->mutable_module_settings(), setting);
  if (code != status::OK) return code;
  return store_next_map(at, *map) ? status::OK : status::AT_LIMIT;
}

status::Status revive_cluster_setting(context& at, const v1::ModuleSetting& setting) {
  const auto map = at.root() ? find_cluster_map(at) : std::nullopt;
  const auto* held = map ? find_module_setting(*map, setting.module()) : nullptr;
  if (!held) return set_cluster_setting(at, setting);
  return held->value() == setting.value() ? status::OK : status::ALREADY_EXISTS;
}

}  // namespace dunlin::machine
