dunlin_library(balance_trace LEAN SOURCES trace.cpp trace_workload.cpp)
