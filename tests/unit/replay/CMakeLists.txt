dunlin_test(test_replay LEAN GROUP replay SOURCES ledger_test.cpp model_test.cpp plan_test.cpp trace_test.cpp LINK dunlin::replay_core)
