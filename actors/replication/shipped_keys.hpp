/// The data keys of versions on their way to another bucket. The source unwraps each key, and the
/// destination wraps it with its own sealing key or key store (docs/decisions/0070).
#pragma once

#include "actors/replication/site.hpp"

namespace dunlin::replication {

/// Replaces the wrapped keys of the parcel with plain ones. Throws `jobs::failure`.
task<void> unwrap_keys(site& at, Shipment::Mode mode, Parcel& parcel);

/// Decides which KMS key of the destination a copy gets, if any. `key_id` is that of the rule.
void choose_kms_key(const v1::BucketRecord& destination, Shipment::Mode mode,
                    const std::string& key_id, v1::ObjectRecord& version);

/// Wraps the plain keys of the parcel. Returns LANDED, or else why the parcel cannot land.
task<Outcome> wrap_keys(site& at, Shipment::Mode mode, std::string bucket_id, Parcel& parcel);

bool uses_kms(const Parcel& parcel);

}  // namespace dunlin::replication
