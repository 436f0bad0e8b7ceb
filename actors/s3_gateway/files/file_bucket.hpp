/// FILE BUCKET: the steps of S3 verbs that differ when context::bucket holds files
/// (docs/files.md). They throw S3's errors.
#pragma once

#include "actors/s3_gateway/byte_source.hpp"
#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/context.hpp"
#include "messages/files/files.pb.h"

namespace dunlin::s3 {

bool holds_files(const context& c);

/// These two return the partition's refusal in the reply.
task<files::Reply> call_files(context& c, const files::Query& query);
task<files::Reply> call_files(context& c, files::Command command);
/// Throws unless the command has given a file its name.
void expect_named(const files::Reply& reply);
task<files::SnapshotList> ask_for_snapshots(context& c);

/// Refuses an operation that file buckets lack, before its verb runs.
void expect_possible_with_files(const context& c);
void expect_possible_upload(const context& c, const v1::UploadRecord& upload);

/// Answers like the leader of an object, and fills context::file_map.
task<cache_answer> find_file(context& c);

/// Returns at least one byte from the start of the range. Throws `unreadable` if the contents that
/// the record describes are no longer known.
task<buffer> read_file(context& c, const v1::ObjectRecord& record, byte_range range,
                       std::size_t bytes_max);

task<v1::ObjectRecord> store_file(context& c, v1::ObjectRecord record, v1::Precondition wanted,
                                  byte_source& body);
/// The file borrows the pages of the parts, and the upload ends.
task<void> complete_file(context& c, const v1::UploadRecord& upload, v1::ObjectRecord object,
                         const std::vector<v1::PartRecord>& parts, const v1::Precondition& wanted);
task<v1::CommandReply> change_file(context& c, const v1::ChangeObject& wish);

/// Returns the outcomes of at least the first wish, or none if the bucket is deleted.
task<std::vector<v1::Removal>> remove_files(context& c,
                                            std::span<const v1::RemoveVersions::One> wishes);
task<v1::QueryReply> list_files(context& c, const v1::ListObjects& wish);

}  // namespace dunlin::s3
