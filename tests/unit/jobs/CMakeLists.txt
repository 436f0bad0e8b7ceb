dunlin_test(test_jobs SOURCES cores_test.cpp runner_test.cpp LINK dunlin::jobs)
