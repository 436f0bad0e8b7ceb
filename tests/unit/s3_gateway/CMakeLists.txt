dunlin_library(fake_world COLD SOURCES fake_world.cpp
  LINK dunlin::s3_core dunlin::cached_type dunlin::partition_machine dunlin::storage)

dunlin_test(test_s3_core
  SOURCES access_test.cpp auth_test.cpp bucket_verbs_test.cpp cached_buckets_test.cpp cached_objects_test.cpp cached_users_test.cpp checksum_test.cpp conditions_test.cpp confirm_limit_test.cpp ending_test.cpp error_test.cpp
    guard_test.cpp host_test.cpp hosts_test.cpp listing_test.cpp multipart_test.cpp object_verbs_test.cpp sigv4_test.cpp
    target_test.cpp task_test.cpp times_test.cpp xml_test.cpp chunks_test.cpp presigned_test.cpp copy_test.cpp shared_copies_test.cpp
    versions_test.cpp object_lock_test.cpp settings_test.cpp stored_checksums_test.cpp encryption_test.cpp form_test.cpp rights_test.cpp
    upgrade_test.cpp quota_test.cpp small_bodies_test.cpp acl_test.cpp website_test.cpp exact_answers_test.cpp hasher_core_test.cpp
  LINK dunlin::fake_world)

dunlin_test(test_s3_gateway GROUP gateway
  SOURCES request_test.cpp
  LINK dunlin::s3_gateway dunlin::near_cache dunlin::access_node dunlin::fake_world)
