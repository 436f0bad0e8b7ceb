dunlin_library(rpc LEAN GROUP sockets SOURCES channel.cpp connection.cpp server.cpp start_tls.cpp LINK dunlin::sockets dunlin::observe)
