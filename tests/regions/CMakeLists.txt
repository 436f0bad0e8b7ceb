dunlin_test(test_regions NODE GROUP placement SOURCES copy_test.cpp promotion_test.cpp failover_test.cpp rules_test.cpp shared_shipping_test.cpp standby_test.cpp
    replication_guards_test.cpp
  LINK dunlin::trials dunlin::admin)
