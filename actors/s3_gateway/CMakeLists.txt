# Core: the S3 protocol, free of CAF. Records are Protobuf (decision 25), so it links the protocol.
dunlin_library(s3_core
  SOURCES
    access.cpp body.cpp bucket_write.cpp checksum.cpp conditions.cpp context.cpp confirm_limit.cpp ending.cpp error.cpp guard.cpp handle.cpp header_guard.cpp host.cpp listing.cpp metadata.cpp object_write.cpp one_reading.cpp operations.cpp
    sign_in.cpp sigv4.cpp store.cpp target.cpp times.cpp xml.cpp
    verbs/abort_upload.cpp verbs/bucket_policy.cpp verbs/complete_upload.cpp verbs/create_bucket.cpp verbs/create_upload.cpp
    verbs/delete_bucket.cpp verbs/delete_object.cpp verbs/delete_objects.cpp verbs/get_object.cpp
    verbs/head_bucket.cpp verbs/list_buckets.cpp verbs/list_objects.cpp verbs/list_parts.cpp
    reach.cpp verbs/own_view.cpp verbs/list_uploads.cpp verbs/put_object.cpp verbs/upload_part.cpp
    chunks.cpp presigned.cpp sigv2.cpp object_read.cpp verbs/fixed_settings.cpp copy_source.cpp remote_source.cpp verbs/copy.cpp
    cors.cpp digests.cpp documents.cpp encryption.cpp expiry.cpp form_data.cpp form_policy.cpp grounds.cpp lifecycle_rules.cpp object_lock.cpp
    part_list.cpp principals.cpp removal.cpp request_facts.cpp session.cpp tags.cpp version_id.cpp foreign_versions.cpp
    verbs/bucket_cors.cpp verbs/bucket_settings.cpp verbs/bucket_tags.cpp verbs/get_attributes.cpp verbs/object_changes.cpp trusted_proxies.cpp
    verbs/post_object.cpp verbs/versioning.cpp direct.cpp regions.cpp verbs/direct_write.cpp verbs/places.cpp
    acl/grants.cpp acl/requests.cpp acl/rights.cpp acl/verbs.cpp website/configuration.cpp website/endpoint.cpp website/verbs.cpp files/content_type.cpp files/file_bucket.cpp files/file_encryption.cpp
    files/management.cpp files/rewind.cpp
    files/leased_paths.cpp files/snapshot_keys.cpp
    tenancy.cpp events/configuration.cpp events/verbs.cpp replication/configuration.cpp replication/verbs.cpp
    audit/access_lines.cpp audit/logging.cpp audit/recording.cpp audit/records.cpp hashing/body_digest.cpp hashing/hasher_core.cpp
    console_keys.cpp watch/token.cpp watch/verb.cpp verbs/walks.cpp verbs/rename.cpp copying.cpp
  LINK dunlin::bucket_walk dunlin::operator_rules dunlin::audit dunlin::audit_protocol dunlin::sizes_protocol dunlin::user_names_protocol dunlin::kms dunlin::tenancy dunlin::event_rules dunlin::file_client dunlin::cluster_map dunlin::tickets dunlin::topology Boost::json dunlin::lifecycle dunlin::vocabulary dunlin::planted dunlin::policy_facts dunlin::protocol dunlin::crypto dunlin::crc32 dunlin::crc32c pugixml::pugixml fmt::fmt ALONE verbs/delete_objects.cpp files/file_bucket.cpp)

# Shell: one actor a request, and the hashers that they share.
dunlin_library(s3_gateway GROUP endpoints
  SOURCES s3_request.cpp hashing/hasher.cpp
  LINK dunlin::s3_core dunlin::client dunlin::http_exchange dunlin::observe dunlin::scheduling)
