# A cluster as scenarios and fixtures see it, live or simulated, and who directs its faults.
dunlin_library(explanation COLD SOURCES explanation.cpp LINK dunlin::vocabulary dunlin::protocol fmt::fmt)
dunlin_library(worlds NODE COLD SOURCES director.cpp explain.cpp fault_plan.cpp live_world.cpp transfers.cpp virtual_world.cpp
    simulated_admin.cpp simulated_faults.cpp world.cpp
  LINK dunlin::admin dunlin::explanation dunlin::testkit CURL::libcurl Boost::json fmt::fmt)
set_target_properties(dunlin_worlds PROPERTIES UNITY_BUILD_BATCH_SIZE 9)
