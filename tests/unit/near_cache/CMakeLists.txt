dunlin_test(test_near_cache LEAN GROUP caches
  SOURCES bounds_test.cpp heard_log_test.cpp mirror_test.cpp model.cpp model_test.cpp races_test.cpp reads_test.cpp
          updates_test.cpp
  LINK dunlin::near_cache_core)

dunlin_test(test_near_cache_actor GROUP cache_actors SOURCES cached_object_test.cpp cached_policy_test.cpp mirror_listing_test.cpp sample_gate_test.cpp near_cache_mirror_test.cpp near_cache_orders_test.cpp near_cache_shell_test.cpp lease_checks_test.cpp
  LINK dunlin::near_cache dunlin::lease_holder dunlin::lease_table)
