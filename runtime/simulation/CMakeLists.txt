dunlin_library(sim_disk LEAN GROUP simulation SOURCES sim_bytes.cpp sim_disk.cpp LINK dunlin::vocabulary)
dunlin_library(sim_network LEAN GROUP simulation SOURCES sim_network.cpp sim_bulk.cpp sim_stream.cpp sim_stream_ends.cpp
  LINK dunlin::stream)

dunlin_library(sim_http LEAN GROUP simulation SOURCES sim_http.cpp LINK dunlin::http_exchange)
dunlin_library(sim_http_client LEAN GROUP simulation SOURCES sim_http_client.cpp LINK dunlin::http_exchange dunlin::sim_network)
