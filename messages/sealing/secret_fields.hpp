/// Finds the secrets of access keys in commands and in the directory (docs/decisions/0071).
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <functional>

namespace dunlin::sealing {

/// A secret is sealed under the id of its access key.
using secret_visitor = std::function<void(const std::string& access_key, std::string& secret)>;

inline void each_secret(v1::DirectoryItem& item, const secret_visitor& visit) {
  for (auto& key : *item.mutable_keys())
    if (!key.secret().empty()) visit(key.access_key(), *key.mutable_secret());
}

inline void each_secret(google::protobuf::RepeatedPtrField<v1::DirectoryItem>& items,
                        const secret_visitor& visit) {
  for (auto& item : items)
    each_secret(item, visit);
}

/// This test is cheap, and rules out nearly all commands.
inline bool may_have_secrets(const v1::Command& command) {
  return command.has_seed_cluster() || command.has_create_user() ||
         command.has_create_access_key() || command.has_change_tenant() ||
         command.revival().has_identity() || command.world().has_copy() ||
         command.world().has_take_over();
}

inline void each_secret(v1::Command& command, const secret_visitor& visit) {
  const auto take = [&](const std::string& access_key, auto& holder) {
    if (!holder.secret().empty()) visit(access_key, *holder.mutable_secret());
  };
  if (command.seed_cluster().has_root_key())
    take(command.seed_cluster().root_key().access_key(),
         *command.mutable_seed_cluster()->mutable_root_key());
  if (command.has_create_user()) take(command.create_user().name(), *command.mutable_create_user());
  if (command.has_create_access_key())
    take(command.create_access_key().access_key(), *command.mutable_create_access_key());
  if (command.has_change_tenant())
    take(command.change_tenant().access_key(), *command.mutable_change_tenant());
  if (command.revival().has_identity())
    each_secret(*command.mutable_revival()->mutable_identity(), visit);
  if (command.world().has_copy())
    each_secret(*command.mutable_world()->mutable_copy()->mutable_items(), visit);
  if (command.world().has_take_over())
    each_secret(*command.mutable_world()->mutable_take_over()->mutable_items(), visit);
}

}  // namespace dunlin::sealing
