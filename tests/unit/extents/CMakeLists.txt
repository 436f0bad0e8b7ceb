dunlin_test(test_extents LEAN GROUP disks SOURCES extent_renewal_test.cpp extent_start_test.cpp extent_store_test.cpp page_header_test.cpp pages_at_hand_test.cpp
  LINK dunlin::extents dunlin::sim_disk dunlin::storage)
