dunlin_test(test_management
  SOURCES ../s3_gateway/fake_world.cpp errors_test.cpp keys_test.cpp policies_test.cpp users_test.cpp groups_test.cpp sessions_test.cpp
  LINK dunlin::management dunlin::cached_type dunlin::partition_machine dunlin::storage)
