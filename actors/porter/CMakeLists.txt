dunlin_library(porter COLD GROUP agents SOURCES porter.cpp LINK dunlin::jobs dunlin::messages)
