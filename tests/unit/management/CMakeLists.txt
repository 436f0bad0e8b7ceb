dunlin_test(test_management GROUP gateway
  SOURCES errors_test.cpp keys_test.cpp policies_test.cpp users_test.cpp groups_test.cpp sessions_test.cpp
  LINK dunlin::management dunlin::fake_world)
