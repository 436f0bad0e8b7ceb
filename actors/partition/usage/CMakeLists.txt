dunlin_library(usage_module GROUP modules SOURCES module.cpp LINK dunlin::partition_machine dunlin::usage_protocol fmt::fmt)
