dunlin_test(test_partition_machine
  SOURCES announcements_test.cpp balance_test.cpp clients_test.cpp cluster_map_test.cpp comparing_test.cpp garbage_test.cpp golden_test.cpp history_test.cpp key_codec_test.cpp listing_test.cpp
    model_test.cpp moments_test.cpp objects_test.cpp page_run_test.cpp policies_test.cpp releases_test.cpp root_test.cpp times_test.cpp
    uploads_test.cpp users_model_test.cpp users_test.cpp versions_test.cpp quotas_test.cpp directory_test.cpp
  LINK dunlin::partition_machine dunlin::storage dunlin::sim_disk)
