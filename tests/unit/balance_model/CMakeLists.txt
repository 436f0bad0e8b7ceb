dunlin_test(test_balance_model LEAN GROUP balance SOURCES fleet_test.cpp LINK dunlin::balance_model dunlin::balance_trace)
dunlin_test(test_what_if GROUP admission SOURCES what_if_test.cpp LINK dunlin::what_if dunlin::balance_trace)
