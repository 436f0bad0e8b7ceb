#include "actors/s3_gateway/older_form.hpp"

#include "messages/releases.hpp"

namespace dunlin::s3 {

/// There the null version is all of a key.
static std::optional<v1::Command> as_keys(const v1::RemoveVersions& versions) {
  v1::Command command;
  auto& keys = *command.mutable_delete_objects();
  keys.set_bucket_id(versions.bucket_id());
  for (const auto& one : versions.all()) {
    if (one.version().id() != 0 || one.has_precondition()) return std::nullopt;
    keys.add_keys(one.key());
  }
  return command;
}

std::optional<v1::Command> older_form(v1::Command command) {
  if (!command.create_upload().record().request_facts().empty()) {
    command.mutable_create_upload()->mutable_record()->clear_request_facts();
    return command;
  }
  if (release_needed(command) >= release_of_acls) return std::nullopt;
  switch (command.body_case()) {
    case v1::Command::kPutObject: {
      auto& put = *command.mutable_put_object();
      put.mutable_record()->clear_checksum();
      if (put.has_precondition()) put.mutable_precondition()->clear_if_tick();
      break;
    }
    case v1::Command::kCreateUpload:
      command.mutable_create_upload()->mutable_record()->clear_checksum();
      break;
    case v1::Command::kPutPart:
      command.mutable_put_part()->mutable_record()->clear_checksum();
      break;
    case v1::Command::kPutBucketPolicy:
      command.mutable_put_bucket_policy()->clear_for_anybody();
      break;
    case v1::Command::kRemoveVersions: return as_keys(command.remove_versions());
    default: break;
  }
  if (release_needed(command) >= release_of_versions) return std::nullopt;
  return command;
}

}  // namespace dunlin::s3
