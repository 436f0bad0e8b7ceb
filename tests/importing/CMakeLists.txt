dunlin_test(test_importing NODE GROUP placement SOURCES faults_test.cpp rules_test.cpp LINK dunlin::trials dunlin::importing)
