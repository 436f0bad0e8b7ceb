dunlin_library(user_module GROUP modules SOURCES module.cpp LINK dunlin::partition_machine dunlin::user_names_protocol)
