/// RELEASES: which one a command needs (docs/decisions/0019). A new feature declares its release
/// in its own protocol.hpp, because much of the program includes this file.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <cstdint>

namespace dunlin {

/// Brought versions, and all else that stored.proto marks "release 2".
inline constexpr std::uint32_t release_of_versions = 2;
inline constexpr std::uint32_t release_of_quotas = 3;
inline constexpr std::uint32_t release_of_small_bodies = 4;
inline constexpr std::uint32_t release_of_leases = 4;
inline constexpr std::uint32_t release_of_regions = 5;
inline constexpr std::uint32_t release_of_moves = 6;
inline constexpr std::uint32_t release_of_backups = 7;
inline constexpr std::uint32_t release_of_pieces = 8;
inline constexpr std::uint32_t release_of_history = 9;
inline constexpr std::uint32_t release_of_loads = 9;
inline constexpr std::uint32_t release_of_facts = 10;
inline constexpr std::uint32_t release_of_bound_pages = 10;
inline constexpr std::uint32_t release_of_inserted_versions = 10;
inline constexpr std::uint32_t release_of_acls = 11;  ///< also websites, and five more checksums
inline constexpr std::uint32_t release_of_kept_null_place = 11;
inline constexpr std::uint32_t release_of_modules = 11;
inline constexpr std::uint32_t release_of_files = 12;
inline constexpr std::uint32_t release_of_spread_files = 13;
inline constexpr std::uint32_t release_of_classes = 14;
inline constexpr std::uint32_t release_of_events = 15;  ///< also partial cache values
inline constexpr std::uint32_t release_of_promotions = 15;
inline constexpr std::uint32_t release_of_replication = 16;
inline constexpr std::uint32_t release_of_tenants = 17;  ///< also pools
inline constexpr std::uint32_t release_of_kms = 20;

/// Returns whether a release before 17 would take the item for one of the default account.
bool is_of_a_tenant(const v1::DirectoryItem& item);

/// Returns the release that a partition needs to store these settings, or 0 if the bucket has none.
std::uint32_t release_of_module_settings(const v1::BucketRecord& bucket);

/// A partition that has not agreed to this release must not be given the command.
std::uint32_t release_needed(const v1::Command& command);

/// The first release refuses a command that it does not know, but passes over a field: it would
/// drop the key of an encrypted upload and say OK. So what needs release 2 or a later one travels
/// in an envelope.
v1::Command enveloped(v1::Command command);

/// Whether the partition has refused the envelope, not what is in it.
bool envelope_refused(const v1::Command& sent, const v1::CommandReply& reply);

}  // namespace dunlin
