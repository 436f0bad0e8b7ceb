dunlin_test(test_sockets LEAN GROUP lines SOURCES names_test.cpp rpc_server_test.cpp socket_port_test.cpp byte_stream_test.cpp renewed_certificate_test.cpp LINK dunlin::sockets dunlin::rpc)
