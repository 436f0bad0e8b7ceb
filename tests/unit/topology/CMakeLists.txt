dunlin_test(test_topology LEAN
  SOURCES balance_change_test.cpp cache_change_test.cpp mistakes_test.cpp read_test.cpp placement_test.cpp values_test.cpp fuzz_test.cpp habits_test.cpp healing_test.cpp
  LINK dunlin::topology fmt::fmt)
dunlin_test(test_settings_merge GROUP assembly SOURCES merge_test.cpp LINK dunlin::settings_merge)
