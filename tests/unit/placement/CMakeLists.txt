dunlin_test(test_steward GROUP services SOURCES cut_choice_test.cpp load_plan_test.cpp map_steps_test.cpp LINK dunlin::steward_core)
