#include "actors/partition/files/space_effects.hpp"

#include "actors/partition/files/epochs.hpp"
#include "actors/partition/files/execution.hpp"

#include <algorithm>

namespace dunlin::files {

static space_effect effect_of_removing(const machine::module_reader& stored,
                                       const Command& command) {
  if (keeps_former_rows(stored.beside(shard_key(shard_of(command.inode())))))
    return space_effect::keeps;
  return machine::effect_of_erasing(stored.partition());
}

/// A client that truncates a file as it opens it also asks to create it.
static bool creates_file(const machine::module_reader& stored, const Command& command) {
  if (!command.open().has_create()) return false;
  Query query;
  query.set_inode(command.inode());
  *query.mutable_caller() = command.caller();
  query.set_look_up(command.open().name());
  Reply reply;
  execute(piece(stored), query, reply);
  return reply.error() == ERR_NOENT;
}

space_effect effect_on_files(const machine::module_reader& stored, const Command& command) {
  using enum space_effect;
  switch (command.body_case()) {
    case Command::kBatch: {
      auto most = frees;
      for (const auto& one : command.batch().all())
        most = std::max(most, effect_on_files(stored, one));
      return most;
    }
    case Command::kRemove:
    case Command::kRemoveObjects:
    case Command::kDeallocate: return effect_of_removing(stored, command);
    case Command::kSet: return command.set().has_acl() ? adds : effect_of_removing(stored, command);
    case Command::kRestore:
      return command.restore().has_wanted() ? adds : effect_of_removing(stored, command);
    case Command::kOpen:
      if (creates_file(stored, command)) return adds;
      return command.open().create().has_size() ? effect_of_removing(stored, command) : frees;
    case Command::kSnapshot: return command.snapshot().has_take() ? keeps : frees;

    // A client renames an open file instead of removing it.
    case Command::kRename:
    case Command::kLock:
    case Command::kReshape:
    case Command::kRecode:
    case Command::kAddUsage:
    case Command::kCountXattrs:
    case Command::kSetQuota: return keeps;

    // What is prepared must be finished, wherever it was decided.
    case Command::kStep: {
      const auto& operation = command.step().prepare().operation();
      return operation == "create" || operation == "link" || operation == "put_object" ? adds
                                                                                       : frees;
    }

    case Command::kClose:
    case Command::kDowngrade:
    case Command::kUnlock:
    case Command::kFreeState:
    case Command::kStateStep:
    case Command::kEvict:
    case Command::kTidy:
    case Command::kDropDraft:
    case Command::kForgetDebts:
    case Command::kReleaseOwner:
    case Command::kShareQuotas: return frees;

    default: return adds;
  }
}

space_effect effect_on_loans(const machine::module_reader&, const LoanCommand& command) {
  return command.step() == LoanCommand::LEND ? space_effect::adds : space_effect::frees;
}

}  // namespace dunlin::files
