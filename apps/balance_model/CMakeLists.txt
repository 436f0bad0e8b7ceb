dunlin_library(balance_model LEAN GROUP balance_model SOURCES fleet.cpp fleet_figures.cpp workload.cpp
  LINK dunlin::admission_cores dunlin::balancer_core dunlin::crypto fmt::fmt)
dunlin_library(what_if GROUP balance_model SOURCES recorded.cpp what_if.cpp
  LINK dunlin::balance_model dunlin::balance_records dunlin::topology dunlin::protocol)
