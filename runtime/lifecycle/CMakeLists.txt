dunlin_library(lifecycle GROUP messages SOURCES due.cpp LINK dunlin::classes)
