dunlin_test(test_policy LEAN
  SOURCES decision_test.cpp document_shelf_test.cpp fuzz_test.cpp read_document_test.cpp wildcard_test.cpp condition_test.cpp
  LINK dunlin::policy fmt::fmt)
