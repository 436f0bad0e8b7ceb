/// BUCKET SETTINGS: from the bytes in a bucket's record to the messages of settings.proto.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

#include <map>
#include <optional>

namespace dunlin {

/// Null: not set.
inline const v1::BucketSetting* find_setting(const v1::BucketRecord& bucket,
                                             v1::BucketSetting::Kind kind) {
  for (const auto& one : bucket.settings())
    if (one.kind() == kind) return &one;
  return nullptr;
}

template <class Message>
std::optional<Message> setting_of(const v1::BucketRecord& bucket, v1::BucketSetting::Kind kind) {
  const auto* found = find_setting(bucket, kind);
  Message read;
  if (!found || !read.ParseFromString(found->value())) return std::nullopt;
  return read;
}

/// Partitions and near caches both apply a change this way, so their records stay equal.
inline void replace_settings(v1::BucketRecord& bucket, const v1::ChangeBucket& by) {
  std::map<int, v1::BucketSetting> all;
  for (const auto* list : {&bucket.settings(), &by.set()})
    for (const auto& one : *list)
      all[one.kind()] = one;
  for (const auto kind : by.unset())
    all.erase(kind);
  bucket.clear_settings();
  for (auto& [kind, one] : all)
    *bucket.add_settings() = std::move(one);
}

}  // namespace dunlin
