dunlin_library(partition_router_core LEAN GROUP routing SOURCES partition_router_core.cpp LINK dunlin::vocabulary dunlin::planted)
dunlin_library(piece_walk GROUP routing SOURCES piece_walk.cpp LINK dunlin::sizes_protocol dunlin::cluster_map dunlin::planted)
dunlin_library(partition_router GROUP routing SOURCES map_copy.cpp partition_router.cpp router_pool.cpp secret_gate.cpp
  LINK dunlin::crypto dunlin::jobs dunlin::partition_router_core dunlin::piece_walk dunlin::messages dunlin::observe)
