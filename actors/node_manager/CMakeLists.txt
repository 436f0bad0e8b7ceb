dunlin_library(node_manager COLD GROUP agents SOURCES node_manager.cpp LINK dunlin::messages dunlin::observe)
