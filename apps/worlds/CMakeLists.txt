# A cluster as scenarios and fixtures see it, live or simulated, and who directs its faults.
dunlin_library(explanation COLD SOURCES explanation.cpp LINK dunlin::vocabulary dunlin::protocol fmt::fmt)
dunlin_library(worlds COLD SOURCES director.cpp explain.cpp fault_plan.cpp live_world.cpp transfers.cpp virtual_world.cpp
  LINK dunlin::explanation dunlin::testkit CURL::libcurl Boost::json fmt::fmt)
