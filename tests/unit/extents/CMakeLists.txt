dunlin_test(test_extents LEAN SOURCES extent_renewal_test.cpp extent_store_test.cpp page_header_test.cpp pages_at_hand_test.cpp
  LINK dunlin::extents dunlin::sim_disk)
dunlin_test(test_disk_pool LEAN SOURCES disk_pool_test.cpp LINK dunlin::disk_pool dunlin::sim_disk dunlin::storage dunlin::crypto)
