dunlin_test(test_balance_source GROUP admission SOURCES balance_source_test.cpp LINK dunlin::balance_source dunlin::topology)
