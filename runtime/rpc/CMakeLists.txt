dunlin_library(rpc LEAN SOURCES channel.cpp connection.cpp server.cpp LINK dunlin::sockets dunlin::observe)
