/// MODULE SETTINGS: how a module's command in the root partition changes its setting of a bucket or
/// of the cluster. An empty value removes the setting. The change is announced to the near caches.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/module_setting.hpp"

namespace dunlin::machine {

/// Limits the settings of all modules in one record together.
inline constexpr std::size_t module_settings_bytes_max = 16U << 10U;

/// Both change nothing unless they return OK. They return AT_LIMIT if the settings would be too
/// large, and INVALID if the partition has not agreed to the setting's release.
[[nodiscard]] status::Status set_bucket_setting(context& at, std::string_view name,
                                                std::string_view id,
                                                const v1::ModuleSetting& setting);
[[nodiscard]] status::Status set_cluster_setting(context& at, const v1::ModuleSetting& setting);

/// Restores a setting from a backup. Returns ALREADY_EXISTS if the cluster has another value.
status::Status revive_cluster_setting(context& at, const v1::ModuleSetting& setting);

}  // namespace dunlin::machine
