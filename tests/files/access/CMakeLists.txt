dunlin_test(test_file_access NODE GROUP file_features SOURCES acl_test.cpp cluster_test.cpp exports_test.cpp guards_test.cpp users_test.cpp
  LINK dunlin::trials dunlin::admin)
