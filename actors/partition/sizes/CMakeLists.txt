dunlin_library(sizes_module GROUP modules SOURCES module.cpp LINK dunlin::partition_machine dunlin::sizes_protocol)
