dunlin_library(balancer_core LEAN GROUP balance_cores SOURCES selection.cpp balancer_core.cpp balancer_core_moves.cpp
  balancer_core_losses.cpp LINK dunlin::vocabulary)
dunlin_library(balancer GROUP balancing SOURCES balancer.cpp balancer_metrics.cpp balancer_wire.cpp
  LINK dunlin::balancer_core dunlin::messages dunlin::proxy dunlin::observe dunlin::crypto)
