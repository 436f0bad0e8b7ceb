dunlin_library(importing_module COLD SOURCES module.cpp LINK dunlin::partition_machine dunlin::importing_protocol)
