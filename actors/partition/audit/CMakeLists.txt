dunlin_library(audit_module COLD SOURCES module.cpp LINK dunlin::partition_machine dunlin::audit_protocol)
