/// FILE ENCRYPTION: what S3 shows and changes of the encryption of a file bucket
/// (docs/decisions/0072). The functions throw S3's errors.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "runtime/files/keyring.hpp"

namespace dunlin::s3 {

files::keyring keys_of_files(context& c);

/// Refuses a new file or an upload that wants another encryption than the bucket has.
void expect_buckets_encryption(const context& c, const v1::Encryption& wanted);

/// Sets the default encryption of a file bucket. Encryption stays on once it is on: a rule without
/// a default then means AES256, as it does in AWS.
task<void> set_file_encryption(context& c, v1::EncryptionRule rule);
/// The verb DeleteBucketEncryption, for any bucket.
task<void> delete_encryption(context& c);

}  // namespace dunlin::s3
