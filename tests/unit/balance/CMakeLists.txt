dunlin_test(test_balance LEAN GROUP balance SOURCES acceptance_test.cpp declared_meter_test.cpp load_meter_test.cpp settings_test.cpp LINK dunlin::balance)
