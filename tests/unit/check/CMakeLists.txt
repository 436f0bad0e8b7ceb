dunlin_test(test_verdict LEAN GROUP replay SOURCES history_test.cpp verdict_test.cpp LINK dunlin::verdict)
