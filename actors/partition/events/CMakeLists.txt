dunlin_library(event_module GROUP modules SOURCES module.cpp LINK dunlin::partition_machine fmt::fmt)
