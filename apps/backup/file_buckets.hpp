/// FILE BUCKETS in a backup: their rows are saved like those of any module, but they make sense
/// only together.
#pragma once

#include "messages/dunlin/v1/backup.pb.h"
#include "messages/files/protocol.hpp"

#include <stdexcept>

namespace dunlin::backup {

struct saved_amount {
  std::uint64_t objects = 0, bytes = 0;
};

/// Returns what a saved row adds to the totals that people see. A file counts as one object.
inline saved_amount amount_of(const v1::SavedVersion& saved) {
  if (!saved.has_row()) return {saved.has_upload() ? 0U : 1U, saved.record().size()};
  files::Inode file;
  if (saved.row().table() != files::inode_table ||
      !file.ParseFromString(saved.row().record().payload()) || file.type() == files::DIRECTORY)
    return {};
  return {1, file.size()};
}

/// Returns the setting that closes a file bucket during its restore, or opens it afterwards.
inline v1::BucketSetting with_restoring(const v1::BucketRecord& bucket, bool is_restoring) {
  auto settings = files::settings_of(bucket);
  settings.set_restoring(is_restoring);
  return files::as_setting(settings);
}

inline void expect_objects(const v1::BucketRecord& bucket) {
  if (files::is_file_bucket(bucket))
    throw std::runtime_error{bucket.name() +
                             " is a file bucket, which can be restored only as a whole: use "
                             "--bucket with --as, and copy the files from there"};
}

}  // namespace dunlin::backup
