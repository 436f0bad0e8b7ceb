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
task<void> get_policy_status(context& c);

task<void> list_objects(context& c);
task<void> delete_objects(context& c);

task<void> put_object(context& c);
task<void> get_object(context& c);  // and HEAD
/// Does the work of get_object, and answers the whole object with `status`.
task<void> serve_object(context& c, int status);
task<void> delete_object(context& c);

// In verbs/copy.cpp.
task<void> copy_object(context& c);
task<void> copy_part(context& c);

// In verbs/rename.cpp.
task<void> rename_object(context& c);
task<void> rewind_object(context& c);

task<void> create_upload(context& c);
task<void> upload_part(context& c);
task<void> list_parts(context& c);
task<void> list_uploads(context& c);
task<void> complete_upload(context& c);
task<void> abort_upload(context& c);

task<void> post_object(context& c);
task<void> get_attributes(context& c);

// In verbs/places.cpp and verbs/direct_write.cpp.
task<void> get_world_map(context& c);
task<void> get_bucket_place(context& c);
task<void> get_object_place(context& c);
task<void> plan_object(context& c);
task<void> commit_object(context& c);

// In verbs/versioning.cpp.
task<void> get_versioning(context& c);
task<void> put_versioning(context& c);
task<void> get_bucket_lock(context& c);
task<void> put_bucket_lock(context& c);
/// Of the bucket with that id, which need not be there yet. Throws InvalidBucketState.
task<void> set_rules(context& c, std::string bucket_id, v1::BucketRules rules);
task<v1::BucketRules> rules_of_bucket(context& c);

// In verbs/object_changes.cpp.
/// Applies the change to the version that the request names, and answers with `status`.
task<void> change_version(context& c, v1::ChangeObject change, int status);
task<void> restore_object(context& c);
task<void> get_object_tags(context& c);
task<void> put_object_tags(context& c);
task<void> delete_object_tags(context& c);
task<void> get_retention(context& c);
task<void> put_retention(context& c);
task<void> get_legal_hold(context& c);
task<void> put_legal_hold(context& c);

// In verbs/bucket_tags.cpp. S3 Control has a way of its own to the same tags.
task<void> get_bucket_tags(context& c);
task<void> put_bucket_tags(context& c);
task<void> list_resource_tags(context& c);
task<void> tag_resource(context& c);
task<void> untag_resource(context& c);
bool is_s3_control(const http::request& request);
/// As if the bucket had been asked for its sub-resource control_tags.
target control_target(const target& as_sent);
inline constexpr std::string_view control_tags = "control-tags";

// In verbs/bucket_cors.cpp.
task<void> get_cors(context& c);
task<void> put_cors(context& c);
/// These two come before anybody is signed in. The second fills context::cors.
task<void> preflight(context& c);
task<void> find_cors(context& c);

// In verbs/bucket_settings.cpp.
task<void> get_lifecycle(context& c);
task<void> put_lifecycle(context& c);
task<void> get_encryption(context& c);
task<void> put_encryption(context& c);
task<void> get_public_access(context& c);
task<void> put_public_access(context& c);
task<void> delete_setting(context& c, v1::BucketSetting::Kind kind);

// In verbs/fixed_settings.cpp. An empty document says that nothing is set.
task<void> answer_empty(context& c, std::string_view root);
task<void> answer_no_list(context& c, std::string_view root);
task<void> get_payer(context& c);

}  // namespace dunlin::s3
