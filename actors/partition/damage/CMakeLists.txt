dunlin_library(damage_module COLD SOURCES contents.cpp losses.cpp module.cpp scrubs.cpp
  LINK dunlin::file_module dunlin::classes dunlin::damage_protocol)
