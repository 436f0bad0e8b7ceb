dunlin_test(test_jobs GROUP runtime SOURCES cores_test.cpp runner_test.cpp LINK dunlin::jobs)
