dunlin_library(access_node
  SOURCES access_node.cpp request_gate.cpp
  LINK dunlin::messages)
