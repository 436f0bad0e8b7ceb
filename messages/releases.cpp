#include "messages/releases.hpp"

#include "messages/account.hpp"
#include "messages/clock_jump.hpp"
#include "messages/key_limits.hpp"
#include "messages/rights_release.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

/// Of an object or an upload.
template <class Record>
static bool has_extras(const Record& record) {
  return !record.tags().empty() || record.has_checksum() || record.has_retention() ||
         record.legal_hold() != v1::HOLD_UNSET || record.has_encryption();
}

static bool came_with_versions(const v1::Command& command) {
  switch (command.body_case()) {
    case v1::Command::kChangeBucket:
    case v1::Command::kChangeUser:
    case v1::Command::kChangePolicy:
    case v1::Command::kJoinGroup:
    case v1::Command::kSetBucketRules:
    case v1::Command::kChangeObject:
    case v1::Command::kRemoveVersions: return true;
    case v1::Command::kCreateBucket: return !command.create_bucket().settings().empty();
    case v1::Command::kPutBucketPolicy: return command.put_bucket_policy().for_anybody();
    case v1::Command::kCreateUser:
      return command.create_user().has_particulars() || !command.create_user().secret().empty();
    case v1::Command::kPutPolicy: return command.put_policy().has_particulars();
    case v1::Command::kPutObject:
      return has_extras(command.put_object().record()) ||
             command.put_object().precondition().if_tick() != 0;
    case v1::Command::kCreateUpload: return has_extras(command.create_upload().record());
    case v1::Command::kPutPart:
      return command.put_part().record().has_checksum() ||
             !command.put_part().record().nonce().empty();
    case v1::Command::kCompleteUpload: return command.complete_upload().has_checksum();
    default: return false;
  }
}

template <class Range>
static bool cuts_a_bucket(const Range& range) {
  return !range.from().empty() || !range.until().empty();
}

static bool came_with_pieces(const v1::Command& command) {
  const auto& map = command.change_layout().changed();
  return cuts_a_bucket(command.range().give()) || cuts_a_bucket(command.range().take()) ||
         cuts_a_bucket(map.handover().range()) ||
         std::ranges::any_of(map.partitions(), cuts_a_bucket<v1::PartitionRecord>);
}

static bool came_with_history(const v1::Command& command) {
  return command.moment().step() >= v1::MomentCommand::REWIND ||
         command.moment().back_to_ms() != 0 || command.moment().keep_ms() != 0 ||
         command.range().page().has_history();
}

static bool came_with_loads(const v1::Command& command) {
  return std::ranges::any_of(command.change_layout().changed().partitions(),
                             &v1::PartitionRecord::load);
}

static bool came_with_acls(const v1::Command& command) {
  const auto new_checksum = [](const auto& in) {
    return in.checksum().algorithm() > v1::Checksum::SHA256;
  };
  const auto new_record = [&](const auto& in) {
    return in.record().has_acl() || new_checksum(in.record());
  };
  const auto new_settings = [](const auto& all) {
    return std::ranges::any_of(
        all, [](const auto& one) { return one.kind() >= v1::BucketSetting::ACLS; });
  };
  switch (command.body_case()) {
    case v1::Command::kPutObject: return new_record(command.put_object());
    case v1::Command::kCreateUpload: return new_record(command.create_upload());
    case v1::Command::kPutPart: return new_checksum(command.put_part().record());
    case v1::Command::kChangeObject: return command.change_object().has_acl();
    case v1::Command::kCreateBucket: return new_settings(command.create_bucket().settings());
    case v1::Command::kChangeBucket: return new_settings(command.change_bucket().set());
    case v1::Command::kRevival:
      return new_record(command.revival().version()) ||
             new_settings(command.revival().bucket().settings());
    default: return false;
  }
}

static bool came_with_files(const v1::Command& command) {
  const auto marks_files = [](const auto& settings) {
    return std::ranges::count(settings, v1::BucketSetting::FILES, &v1::BucketSetting::kind) > 0;
  };
  return marks_files(command.create_bucket().settings()) ||
         marks_files(command.revival().bucket().settings());
}

static bool came_with_classes(const v1::Command& command) {
  const auto has_policy = [](const auto& settings) {
    return std::ranges::count(settings, v1::BucketSetting::PROTECTION, &v1::BucketSetting::kind) >
           0;
  };
  const auto& map = command.change_layout().changed();
  return map.has_classes() || !command.change_object().storage_class().empty() ||
         !command.create_upload().record().storage_class().empty() ||
         has_policy(command.revival().bucket().settings()) ||
         std::ranges::any_of(map.members(), [](const v1::Member& one) {
           return !one.zone().empty() || !one.labels().empty();
         });
}

static bool came_with_replication(const v1::Command& command) {
  const auto has_new_kind = [](const auto& settings) {
    return std::ranges::any_of(
        settings, [](const auto& one) { return one.kind() >= v1::BucketSetting::REPLICATION; });
  };
  const auto has_term = [](const v1::DirectoryItem& item) { return item.bucket().term() > 0; };
  const auto& version = command.revival().version().record();
  const auto& world = command.world();
  switch (command.body_case()) {
    case v1::Command::kSetBucketRules: return command.set_bucket_rules().rules().has_replication();
    case v1::Command::kPiece:
      return command.piece().rules().has_replication() || command.piece().rules().has_standby();
    case v1::Command::kRange: return command.range().page().replicates();
    case v1::Command::kChangeBucket: return has_new_kind(command.change_bucket().set());
    case v1::Command::kCreateUpload: return command.create_upload().record().placeholder();
    case v1::Command::kRevival:
      return has_new_kind(command.revival().bucket().settings()) ||
             command.revival().bucket().term() > 0 || version.has_origin() ||
             version.replication() != v1::ObjectRecord::UNREPLICATED;
    case v1::Command::kWorld:
      return world.claim().term() > 0 || std::ranges::any_of(world.copy().items(), has_term) ||
             std::ranges::any_of(world.take_over().items(), has_term);
    default: return false;
  }
}

bool is_of_a_tenant(const v1::DirectoryItem& item) {
  return item.user().has_tenant() || accounts::is_tenants(item.user().name()) ||
         accounts::is_tenants(item.policy().name()) || accounts::is_tenants(item.policy().user()) ||
         accounts::is_tenants(item.bucket().owner());
}

static bool came_with_tenants(const v1::Command& command) {
  const auto has_plan = [](const auto& settings) {
    return std::ranges::count(settings, v1::BucketSetting::PRICED_BY_CALLS,
                              &v1::BucketSetting::kind) > 0;
  };
  const auto& map = command.change_layout().changed();
  const auto& bucket = command.revival().bucket();
  switch (command.body_case()) {
    case v1::Command::kChangeTenant: return true;
    case v1::Command::kChangeBucket: return has_plan(command.change_bucket().set());
    case v1::Command::kChangeLayout:
      return !map.pools().empty() || std::ranges::any_of(map.members(), [](const v1::Member& one) {
        return !one.pool().empty();
      });
    case v1::Command::kRevival:
      return is_of_a_tenant(command.revival().identity()) || accounts::is_tenants(bucket.owner()) ||
             has_plan(bucket.settings());
    case v1::Command::kWorld:
      return std::ranges::any_of(command.world().copy().items(), is_of_a_tenant) ||
             std::ranges::any_of(command.world().take_over().items(), is_of_a_tenant);
    default: return false;
  }
}

static bool came_with_imports(const v1::Command& command) {
  const auto& version = command.revival().version();
  return !version.record().foreign_version().empty() || version.replaces_tick() != 0 ||
         command.create_access_key().has_limits() ||
         has_limited_key(command.revival().identity()) ||
         std::ranges::any_of(command.world().copy().items(), has_limited_key) ||
         std::ranges::any_of(command.world().take_over().items(), has_limited_key);
}

static std::uint32_t release_of_fields(const v1::Command& command) {
  constexpr std::uint32_t release_of_encrypted_files = 20;
  if (command.set_bucket_rules().rules().encrypted_files() ||
      command.piece().rules().encrypted_files())
    return release_of_encrypted_files;
  if (came_with_imports(command)) return release_of_key_limits;
  const auto uses_kms = [](const auto& in) { return in.record().encryption().has_kms(); };
  if (uses_kms(command.put_object()) || uses_kms(command.create_upload()) ||
      uses_kms(command.revival().version()))
    return release_of_kms;
  constexpr std::uint32_t release_of_cluster_tiers = 19;
  if (!command.change_layout().changed().classes().tiers().empty()) return release_of_cluster_tiers;
  if (!command.create_upload().record().request_facts().empty()) return release_of_upload_facts;
  if (command.has_accept_clock() || command.range().page().has_clock_jump())
    return release_of_clock_jumps;
  if (came_with_tenants(command)) return release_of_tenants;
  if (came_with_replication(command)) return release_of_replication;
  if (command.set_bucket_rules().rules().has_notifications() ||
      command.piece().rules().has_notifications())
    return release_of_events;
  if (command.world().body_case() >= v1::WorldCommand::kSuccessor ||
      !command.revival().bucket().reused_names().empty())
    return release_of_promotions;
  if (came_with_classes(command)) return release_of_classes;
  if (command.set_bucket_rules().rules().has_conversion() ||
      command.piece().rules().has_conversion())
    return release_of_spread_files;
  if (came_with_files(command)) return release_of_files;
  if (came_with_acls(command)) return release_of_acls;
  switch (command.body_case()) {
    case v1::Command::kRaiseRelease: return std::max(1u, command.raise_release().release());
    case v1::Command::kCompareStates:
    case v1::Command::kRestoreRows: return 1;
    case v1::Command::kSetQuota: return release_of_quotas;
    case v1::Command::kNoteFacts: return release_of_facts;
    case v1::Command::kBindPage: return release_of_bound_pages;
    case v1::Command::kRange:
    case v1::Command::kChangeLayout:
      if (came_with_history(command)) return release_of_history;
      if (came_with_loads(command)) return release_of_loads;
      return came_with_pieces(command) ? release_of_pieces : release_of_moves;
    case v1::Command::kPiece: return release_of_pieces;
    case v1::Command::kMoment:
      return came_with_history(command) ? release_of_history : release_of_backups;
    case v1::Command::kRevival:
      return command.revival().has_row() ? release_of_modules : release_of_backups;
    case v1::Command::kModule: return std::max(release_of_modules, command.module().release());
    case v1::Command::kWorld: return release_of_regions;
    case v1::Command::kPutObject:
      if (command.put_object().precondition().unless_buried()) return release_of_regions;
      if (command.put_object().record().has_body()) return release_of_small_bodies;
      break;
    case v1::Command::kEnvelope:
      return std::max(release_of_versions, release_needed(command.envelope()));
    default: break;
  }
  return came_with_versions(command) ? release_of_versions : 0;
}

std::uint32_t release_of_module_settings(const v1::BucketRecord& bucket) {
  std::uint32_t release = 0;
  for (const auto& one : bucket.module_settings())
    release = std::max(release, one.release());
  return release;
}

std::uint32_t release_needed(const v1::Command& command) {
  if (!command.has_revival()) return release_of_fields(command);
  return std::max({release_of_fields(command), command.revival().cluster_setting().release(),
                   release_of_module_settings(command.revival().bucket())});
}

v1::Command enveloped(v1::Command command) {
  if (command.has_envelope() || command.has_raise_release() ||
      release_needed(command) < release_of_versions)
    return command;
  v1::Command outer;
  outer.mutable_trace_id()->swap(*command.mutable_trace_id());
  *outer.mutable_envelope() = std::move(command);
  return outer;
}

bool envelope_refused(const v1::Command& sent, const v1::CommandReply& reply) {
  return sent.has_envelope() && reply.status() == v1::CommandReply::INVALID &&
         reply.release() < release_needed(sent);
}

}  // namespace dunlin
