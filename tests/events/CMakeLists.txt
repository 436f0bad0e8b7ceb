dunlin_test(test_events NODE GROUP customers SOURCES backlog_test.cpp cache_test.cpp copies_test.cpp core_test.cpp files_test.cpp notifications_test.cpp settings_test.cpp
  LINK dunlin::trials dunlin::outlets)
