dunlin_library(lifecycle SOURCES due.cpp LINK dunlin::classes)
