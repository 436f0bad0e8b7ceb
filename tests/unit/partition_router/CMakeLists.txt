dunlin_test(test_partition_router GROUP services SOURCES core_test.cpp router_test.cpp
  LINK dunlin::partition_router dunlin::crypto)
