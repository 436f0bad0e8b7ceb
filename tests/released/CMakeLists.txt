dunlin_test(test_released SOURCES replay_test.cpp LINK dunlin::trials)
