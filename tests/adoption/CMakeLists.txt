set(sources history_test.cpp import_faults_test.cpp import_rules_test.cpp limited_keys_test.cpp losses_test.cpp
  own_view_test.cpp sums_test.cpp)
dunlin_test(test_adoption NODE SOURCES ${sources}
  LINK dunlin::trials dunlin::admin dunlin::outlets dunlin::console dunlin::importing ALONE ${sources})
