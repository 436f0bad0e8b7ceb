#include "messages/subject.hpp"

#include <algorithm>

namespace dunlin {

namespace {

template <class Message>
subject keyed(const Message& of) {
  return {of.bucket_id(), of.key()};
}

subject least(const v1::DeleteObjects& of) {
  if (of.keys().empty()) return {of.bucket_id()};
  return {of.bucket_id(), *std::ranges::min_element(of.keys())};
}

subject least(const v1::RemoveVersions& of) {
  if (of.all().empty()) return {of.bucket_id()};
  return {of.bucket_id(),
          std::ranges::min_element(of.all(), {}, &v1::RemoveVersions::One::key)->key()};
}

}  // namespace

subject subject_of(const v1::Command& command) {
  using is = v1::Command;
  switch (command.body_case()) {
    case is::kEnvelope: return subject_of(command.envelope());
    case is::kPutObject: return keyed(command.put_object());
    case is::kChangeObject: return keyed(command.change_object());
    case is::kCreateUpload: return keyed(command.create_upload());
    case is::kPutPart: return keyed(command.put_part());
    case is::kCompleteUpload: return keyed(command.complete_upload());
    case is::kAbortUpload: return keyed(command.abort_upload());
    case is::kFencePages: return keyed(command.fence_pages().item());
    case is::kBindPage: return keyed(command.bind_page().item());
    case is::kRevival:
      return command.revival().has_row() ? keyed(command.revival().row())
                                         : keyed(command.revival().version());
    case is::kModule: return keyed(command.module());
    case is::kPiece: return keyed(command.piece());
    case is::kDeleteObjects: return least(command.delete_objects());
    case is::kRemoveVersions: return least(command.remove_versions());
    case is::kSealBucket: return {command.seal_bucket().bucket_id()};
    case is::kSetBucketRules: return {command.set_bucket_rules().bucket_id()};
    case is::kSetQuota: return {command.set_quota().bucket_id()};
    default: return {};
  }
}

subject subject_of(const v1::PartitionQuery& query) {
  using is = v1::PartitionQuery;
  const auto& objects = query.list_objects();
  const auto& uploads = query.list_uploads();
  switch (query.body_case()) {
    case is::kModule: return keyed(query.module());
    case is::kGetObject: return keyed(query.get_object());
    case is::kGetUpload: return keyed(query.get_upload());
    case is::kListParts: return keyed(query.list_parts());
    case is::kGetFences: return keyed(query.get_fences().item());
    case is::kFitQuota: return keyed(query.fit_quota().item());
    case is::kGetBucketRules: return {query.get_bucket_rules().bucket_id()};
    case is::kListObjects:
      return {objects.bucket_id(),
              std::max<std::string_view>(
                  {query.from_key(), objects.prefix(), objects.after(), objects.resume_after()})};
    case is::kListUploads:
      return {uploads.bucket_id(), std::max<std::string_view>(
                                       {query.from_key(), uploads.prefix(), uploads.key_marker()})};
    default: return {};
  }
}

}  // namespace dunlin
