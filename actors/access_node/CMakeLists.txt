dunlin_library(access_node GROUP balancing
  SOURCES access_node.cpp request_gate.cpp
  LINK dunlin::messages)
