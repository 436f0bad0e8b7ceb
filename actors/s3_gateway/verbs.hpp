/// VERBS: one coroutine each, in verbs/<name>.cpp. They throw `failure`; otherwise they have
/// answered. All but list_buckets and create_bucket want context::bucket filled.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "actors/s3_gateway/guard.hpp"

namespace dunlin::s3 {

task<void> list_buckets(context& c);
task<void> create_bucket(context& c);
task<void> head_bucket(context& c);
task<void> delete_bucket(context& c);
task<void> get_location(context& c);
task<void> put_policy(context& c);
task<void> get_policy(context& c);
task<void> delete_policy(context& c);

task<void> list_objects(context& c);
task<void> delete_objects(context& c);

task<void> put_object(context& c);
task<void> get_object(context& c);  // and HEAD
task<void> delete_object(context& c);

// In verbs/copy.cpp.
task<void> copy_object(context& c);
task<void> copy_part(context& c);

task<void> create_upload(context& c);
task<void> upload_part(context& c);
task<void> list_parts(context& c);
task<void> list_uploads(context& c);
task<void> complete_upload(context& c);
task<void> abort_upload(context& c);

// In verbs/fixed_settings.cpp. S3 says "nothing set" by an error, or by an empty document.
task<void> answer_unset(std::string_view code);
task<void> answer_empty(context& c, std::string_view root);
task<void> get_acl(context& c);  // of a bucket or an object
task<void> get_ownership(context& c);
task<void> get_payer(context& c);
task<void> get_object_tags(context& c);

}  // namespace dunlin::s3
