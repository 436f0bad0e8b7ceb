/// FILE PROTOCOL: the numbers and limits that partitions and access nodes share for file buckets.
#pragma once

#include "messages/bucket_settings.hpp"
#include "messages/files/exports.pb.h"
#include "messages/files/files.pb.h"
#include "messages/files/permissions.hpp"
#include "messages/files/sessions.pb.h"
#include "messages/files/shards.hpp"
#include "messages/module_call.hpp"

namespace dunlin::files {

inline constexpr module_protocol<Command, Query, Reply> protocol{1};
inline constexpr module_protocol<SessionCommand, SessionQuery, SessionReply> session_protocol{2};

inline constexpr module_protocol<LoanCommand, Nothing, Reply> loan_protocol{3};

/// A standby refuses file commands unless their ModuleCall.release has one of these two values.
/// They are stored in logs, and mark a recoding and the end of a stranded bucket's transactions.
inline constexpr std::uint32_t recoding_mark = 14, stranded_mark = 16;

inline constexpr std::uint32_t usual_leaf_entries = 4096, usual_patches = 32, patches_max = 128;
inline constexpr std::uint32_t usual_file_mode = 0644, usual_directory_mode = 0755;  // of uploads
inline constexpr std::uint32_t inode_table = 22, map_table = 24, segment_table = 25,
                               task_table = 29;
inline constexpr std::uint32_t snapshot_table = 46, epoch_table = 47, former_row_table = 48;
/// The ids of segments with pages have this bit. The ids of the others are ticks.
inline constexpr std::uint64_t paged_bit = 1ULL << 63U;
inline constexpr std::uint64_t root_inode = 1;
inline constexpr std::size_t handle_key_bytes = 32;

inline constexpr std::uint64_t cell_bytes = 1U << 20U;
inline constexpr std::uint64_t folded_cells_max = 64;
inline constexpr std::uint64_t body_bytes_max = 32U << 10U;
inline constexpr std::uint64_t file_bytes_max = 1ULL << 52U, former_file_bytes_max = 1ULL << 46U;
/// Limits the lengths of a bucket's files in one partition, so that all 256 add up to 63 bits.
inline constexpr std::uint64_t partition_file_bytes_max = 1ULL << 55U;
inline constexpr std::uint64_t put_bytes_max = 5ULL << 30U;
inline constexpr std::uint32_t name_bytes_max = 255, target_bytes_max = 4095, links_max = 65'000;
inline constexpr std::uint32_t owner_bytes_max = 1024, slots_max = 64, operations_max = 64;

inline constexpr std::uint32_t share_read = 1, share_write = 2;

/// An operation throws this when it fails. It has then changed nothing.
struct refusal {
  Error code;
};

inline void require(bool condition, Error otherwise) {
  if (!condition) throw refusal{otherwise};
}

/// A debt is about pages of this cluster, so a standby does not get it.
inline bool is_debt(std::uint32_t table, std::string_view suffix) {
  return table == task_table && suffix.starts_with('b');
}

/// Returns a client's "address:port" without the port.
inline std::string_view host_of(std::string_view peer) { return peer.substr(0, peer.rfind(':')); }

inline bool is_internal(Error code) { return code >= ERR_FOLD_NEEDED; }
inline bool must_repeat(const Reply& reply) {
  return reply.error() == ERR_ELSEWHERE || reply.error() == ERR_BUSY;
}

inline Loan loan_of(const v1::Item& lender, const v1::Layout& one_run, std::uint64_t segment) {
  Loan made;
  made.set_key(lender.key());
  made.set_upload_id(lender.upload_id());
  *made.mutable_run() = one_run.runs(0);
  made.set_segment(segment);
  return made;
}

/// Copies all that a SETATTR without a size can change.
inline void copy_attributes(const Inode& from, Inode& to) {
  to.set_mode(from.mode());
  copy_acl(from, to);
  to.set_uid(from.uid());
  to.set_gid(from.gid());
  to.set_change(from.change());
  *to.mutable_atime() = from.atime();
  *to.mutable_mtime() = from.mtime();
  *to.mutable_ctime() = from.ctime();
}

/// An object's record describes the bytes that were uploaded with it. Programs keep times and
/// checksums in the user metadata, which would be wrong for other bytes.
inline void forget_former_contents(v1::ObjectRecord& record) {
  record.clear_user_metadata();
  auto& all = *record.mutable_content_headers();
  const auto is_encoding = [](const v1::Header& one) { return one.name() == "Content-Encoding"; };
  all.erase(std::remove_if(all.begin(), all.end(), is_encoding), all.end());
}

/// Makes the order name the bytes behind those that are cloned.
inline void advance(Command::Clone& order, std::uint64_t cloned) {
  order.set_source_offset(order.source_offset() + cloned);
  order.set_offset(order.offset() + cloned);
  order.set_length(order.length() - cloned);
}

inline bool has_own_quota(const Inode& file) { return file.has_quota_limits(); }

inline bool needs_locks(const Member& member) {
  return !member.writes().empty() || !std::ranges::all_of(member.reads(), &Read::unlocked);
}

inline bool is_file_bucket(const v1::BucketRecord& bucket) {
  return find_setting(bucket, v1::BucketSetting::FILES) != nullptr;
}

/// Returns whether a file bucket was made before handles were signed, and upgrade_bucket() has not
/// finished with it.
inline bool needs_upgrade(const FileSettings& settings) {
  return settings.handle_key().empty() || settings.unsigned_handles();
}

/// Gives the key to a bucket that has none, and leaves the other steps to upgrade_bucket().
inline void begin_upgrade(FileSettings& settings, std::string handle_key) {
  if (!settings.handle_key().empty()) return;
  settings.set_handle_key(std::move(handle_key));
  settings.set_unsigned_handles(true);
}

/// An object bucket gets the defaults, which admit no client.
inline FileSettings settings_of(const v1::BucketRecord& bucket) {
  auto settings =
      setting_of<FileSettings>(bucket, v1::BucketSetting::FILES).value_or(FileSettings());
  reveal_export(settings);
  if (settings.has_encryption()) settings.set_restoring(settings.encryption().restoring());
  if (needs_upgrade(settings) && !settings.has_uploads() && is_file_bucket(bucket)) {
    settings.mutable_uploads()->set_file_mode(usual_file_mode);
    settings.mutable_uploads()->set_directory_mode(usual_directory_mode);
  }
  return settings;
}

/// Returns the wrapped content keys. Only an encrypted file bucket has some.
inline std::vector<v1::Encryption> keys_of(const v1::BucketRecord& bucket) {
  const auto all = settings_of(bucket).encryption().keys();
  return {all.begin(), all.end()};
}

/// Returns the settings as people may see them.
inline FileSettings without_key(FileSettings settings) {
  settings.clear_unsigned_handles();
  settings.clear_handle_key();
  settings.clear_encryption();
  return settings;
}

inline v1::BucketSetting as_setting(FileSettings settings) {
  hide_from_earlier_releases(settings);
  if (settings.has_encryption()) {
    settings.mutable_encryption()->set_restoring(settings.restoring());
    settings.set_restoring(true);
  }
  v1::BucketSetting made;
  made.set_kind(v1::BucketSetting::FILES);
  made.set_value(settings.SerializeAsString());
  return made;
}

}  // namespace dunlin::files
