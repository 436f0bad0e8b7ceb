/// REPLICA KEYS: encrypts a plain version for a destination that encrypts by default. The sender
/// does that, because only it sees a version together with its parts and all their bytes.
#pragma once

#include "messages/replication/shipping.pb.h"

namespace dunlin::replication {

/// Stands in `sealed_by` while a version that was plain at its source is on its way.
inline constexpr std::string_view sealed_by_destination = "the destination";

/// Returns the key of a multipart version. Each attempt gets the same one, so it can use the parts
/// that an earlier attempt has sent.
std::string derive_replica_key(std::string_view seed, const std::string& source_id,
                               const Parcel& of);

/// Makes the entry that of an encrypted version or part, and encrypts its small body. It returns
/// the nonce for the entry's pages. The key travels unwrapped, and the destination seals it.
std::string encrypt_entry(Entry& entry, const std::string& key);

}  // namespace dunlin::replication
