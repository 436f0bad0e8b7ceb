dunlin_test(test_scenario GROUP services SOURCES explanation_test.cpp file_history_test.cpp history_test.cpp LINK dunlin::scenario_history dunlin::explanation)
