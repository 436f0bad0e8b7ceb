dunlin_library(proxy SOURCES request_tracker.cpp line.cpp line_loss.cpp line_moves.cpp line_listener.cpp
  LINK dunlin::http dunlin::proxy_header)
