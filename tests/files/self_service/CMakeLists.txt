dunlin_test(test_self_service NODE GROUP files SOURCES calls_test.cpp rules_test.cpp LINK dunlin::trials)
