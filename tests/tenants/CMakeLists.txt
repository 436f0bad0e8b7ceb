dunlin_test(test_tenants NODE GROUP customers SOURCES isolation_test.cpp ledgers_test.cpp life_test.cpp nfs_test.cpp pools_test.cpp shares_test.cpp usage_test.cpp
    own_view_test.cpp sums_test.cpp
  LINK dunlin::trials dunlin::admin)
