#include "actors/s3_gateway/bucket_write.hpp"
#include "actors/s3_gateway/documents.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/bucket_settings.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::string_view control_path = "/v20180820/tags/";

v1::TagSet tags_of_bucket(const context& c) {
  return setting_of<v1::TagSet>(c.bucket, v1::BucketSetting::TAGS).value_or(v1::TagSet{});
}

/// `if_tick`: of the record whose tags these were made from.
task<void> store_bucket_tags(context& c, v1::TagSet all, std::uint64_t if_tick) {
  v1::ChangeBucket change;
  change.set_if_tick(if_tick);
  if (all.tags().empty()) {
    change.add_unset(v1::BucketSetting::TAGS);
  } else {
    auto& setting = *change.add_set();
    setting.set_kind(v1::BucketSetting::TAGS);
    setting.set_value(all.SerializeAsString());
  }
  co_await change_bucket(c, std::move(change));
  co_await answer_status(c, 204);
}

void drop_tag(v1::TagSet& from, std::string_view name) {
  auto& tags = *from.mutable_tags();
  tags.erase(std::remove_if(tags.begin(), tags.end(),
                            [&](const v1::Header& tag) { return tag.name() == name; }),
             tags.end());
}

task<void> answer_tags(context& c, xml_writer& xml, std::string_view list) {
  xml.open(list);
  write_tags(xml, tags_of_bucket(c).tags());
  xml.close();
  xml.close();
  return answer_xml(c, xml.take());
}

}  // namespace

task<void> get_bucket_tags(context& c) {
  if (!find_setting(c.bucket, v1::BucketSetting::TAGS)) throw error("NoSuchTagSet");
  xml_writer xml;
  xml.open_root("Tagging");
  return answer_tags(c, xml, "TagSet");
}

task<void> put_bucket_tags(context& c) {
  const auto tagging = co_await read_body_as(c, "Tagging");
  v1::TagSet all;
  *all.mutable_tags() = read_tags(child_of(tagging, "TagSet"), bucket_tags_max);
  co_await store_bucket_tags(c, std::move(all), 0);
}

// ---- S3 Control ----

bool is_s3_control(const http::request& request) {
  return request.target.starts_with(control_path) && find_header(request, "x-amz-account-id");
}

target control_target(const target& as_sent) {
  const auto arn = as_sent.path.substr(control_path.size());
  const auto of_buckets = policy::bucket_arn("");
  if (!arn.starts_with(of_buckets) || arn == of_buckets)
    throw error("NotImplemented", "Of S3 Control there are the tags of buckets only.");
  return {as_sent.path, arn.substr(of_buckets.size()), {}, {{std::string(control_tags), {}}}};
}

task<void> list_resource_tags(context& c) {
  xml_writer xml;
  xml.open_root("ListTagsForResourceResult", "http://awss3control.amazonaws.com/doc/2018-08-20/");
  return answer_tags(c, xml, "Tags");
}

task<void> tag_resource(context& c) {
  const auto request = co_await read_body_as(c, "TagResourceRequest");
  auto all = tags_of_bucket(c);
  for (auto& tag : read_tags(child_of(request, "Tags"), bucket_tags_max)) {
    drop_tag(all, tag.name());
    *all.add_tags() = std::move(tag);
  }
  check_tags(*all.mutable_tags(), bucket_tags_max);
  co_await store_bucket_tags(c, std::move(all), c.bucket.tick());
}

task<void> untag_resource(context& c) {
  auto all = tags_of_bucket(c);
  for (const auto& [name, value] : c.as_signed.parameters)
    if (name == "tagKeys") drop_tag(all, value);
  return store_bucket_tags(c, std::move(all), c.bucket.tick());
}

}  // namespace dunlin::s3
