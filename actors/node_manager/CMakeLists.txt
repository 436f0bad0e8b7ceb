dunlin_library(node_manager COLD SOURCES node_manager.cpp LINK dunlin::messages dunlin::observe)
