dunlin_test(test_sockets LEAN SOURCES socket_port_test.cpp byte_stream_test.cpp renewed_certificate_test.cpp LINK dunlin::sockets)
