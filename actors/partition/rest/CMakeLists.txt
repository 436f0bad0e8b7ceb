dunlin_library(rest_board LEAN GROUP raft SOURCES rest_board.cpp LINK dunlin::raft)
dunlin_library(heartbeat_merger GROUP partition SOURCES heartbeat_merger.cpp
  LINK dunlin::rest_board dunlin::rest_protocol dunlin::messages dunlin::observe)
