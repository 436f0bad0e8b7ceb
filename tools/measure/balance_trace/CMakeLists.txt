dunlin_library(balance_trace SOURCES trace.cpp trace_workload.cpp)
