/// The modules of partition commands that every node runs (docs/development/extending.md).
#pragma once

#include "actors/partition/audit/module.hpp"
#include "actors/partition/backup_job/module.hpp"
#include "actors/partition/classes/module.hpp"
#include "actors/partition/cluster_settings/module.hpp"
#include "actors/partition/damage/module.hpp"
#include "actors/partition/declarations/module.hpp"
#include "actors/partition/events/module.hpp"
#include "actors/partition/file_limits/module.hpp"
#include "actors/partition/files/module.hpp"
#include "actors/partition/files/space_effects.hpp"
#include "actors/partition/importing/module.hpp"
#include "actors/partition/kms/module.hpp"
#include "actors/partition/operators/module.hpp"
#include "actors/partition/replication/module.hpp"
#include "actors/partition/sealing/module.hpp"
#include "actors/partition/sizes/module.hpp"
#include "actors/partition/usage/module.hpp"
#include "actors/partition/users/module.hpp"
#include "actors/partition/walks/module.hpp"
#include "messages/classes/protocol.hpp"
#include "messages/replication/rules.hpp"

#include <algorithm>
#include <mutex>

namespace dunlin::assembly {

inline space_effect effect_on_pages(const machine::module_reader&,
                                    const classes::PageCommand& command) {
  if (command.has_reserve()) return space_effect::adds;
  return command.has_relayout() ? space_effect::keeps : space_effect::frees;
}

/// A shipment may hold deletions, so it stops later than the writes of clients.
inline space_effect effect_on_copies(const machine::module_reader&,
                                     const replication::PieceCommand& command) {
  return command.has_land() || command.has_mark() ? space_effect::keeps : space_effect::frees;
}

/// Objects, buckets and users are part of the machine itself, so they are not listed.
inline std::vector<machine::module_spec> product_modules() {
  using enum space_effect;
  return {
      sealing::rewrap_commands().with_effect(keeps),
      users::rename_commands(),
      files::file_commands().with_effect(files::effect_on_files),
      files::session_commands().with_effect(frees),
      files::loan_commands().with_effect(files::effect_on_loans),
      classes::page_commands().with_effect(effect_on_pages),
      events::backlog_commands().with_effect(frees),
      replication::piece_commands().with_effect(effect_on_copies),
      replication::pair_commands().with_effect(frees),
      tenants::usage_commands().with_effect(keeps),
      damage::damage_commands().with_effect(keeps),
      sizes::sums_commands().with_effect(frees),
      operators::operator_commands().with_effect(frees),
      audit::audit_commands().with_effect(keeps),
      importing::origin_commands(),
      tenants::file_limit_commands().with_effect(frees),
      kms::record_commands().with_effect(frees),
      cluster_settings::settings_commands().with_effect(frees),
      declarations::ledger_commands().with_effect(frees),
      backup_job::schedule_commands().with_effect(frees),
      walks::order_commands().with_effect(frees),
  };
}

inline void register_modules() {
  static std::once_flag registered;
  std::call_once(registered, [] { std::ranges::for_each(product_modules(), machine::add_module); });
}

}  // namespace dunlin::assembly
