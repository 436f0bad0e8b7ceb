dunlin_library(discovery_core LEAN GROUP routing SOURCES discovery_core.cpp discovery_core_neighbours.cpp discovery_core_probes.cpp member_table.cpp neighbours.cpp LINK dunlin::vocabulary)
dunlin_library(discovery GROUP routing SOURCES discovery.cpp discovery_wire.cpp LINK dunlin::discovery_core dunlin::messages dunlin::observe)
