dunlin_library(size_manager COLD GROUP desks SOURCES size_manager.cpp LINK dunlin::jobs dunlin::classes dunlin::client dunlin::file_client dunlin::sizes_protocol fmt::fmt)
