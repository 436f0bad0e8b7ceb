dunlin_test(test_file_state NODE GROUP file_features SOURCES callbacks_test.cpp closes_test.cpp leases_test.cpp owners_test.cpp rules_test.cpp LINK dunlin::trials)
