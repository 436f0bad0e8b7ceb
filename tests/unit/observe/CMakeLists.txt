dunlin_test(test_observe LEAN SOURCES observe_test.cpp planted_test.cpp LINK dunlin::observe)
