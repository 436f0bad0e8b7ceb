dunlin_library(event_module SOURCES module.cpp LINK dunlin::partition_machine fmt::fmt)
