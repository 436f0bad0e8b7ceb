dunlin_library(operator_module GROUP modules SOURCES module.cpp LINK dunlin::partition_machine dunlin::operator_rules)
