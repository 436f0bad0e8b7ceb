dunlin_library(walks_module GROUP modules SOURCES module.cpp LINK dunlin::partition_machine dunlin::walks_protocol)
