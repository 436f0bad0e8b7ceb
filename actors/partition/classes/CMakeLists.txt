dunlin_library(class_module GROUP modules SOURCES module.cpp naming.cpp walk.cpp LINK dunlin::partition_machine dunlin::classes dunlin::file_messages)
