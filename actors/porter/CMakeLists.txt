dunlin_library(porter COLD SOURCES porter.cpp LINK dunlin::jobs dunlin::messages)
