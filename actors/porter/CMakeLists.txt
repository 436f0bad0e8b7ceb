dunlin_library(porter SOURCES porter.cpp LINK dunlin::messages)
