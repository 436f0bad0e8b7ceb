dunlin_test(test_sim_network LEAN GROUP streams SOURCES adversary_test.cpp event_loop_test.cpp sim_network_test.cpp sim_stream_test.cpp LINK dunlin::sim_network)
dunlin_test(test_sim_http_client LEAN GROUP streams SOURCES sim_http_client_test.cpp LINK dunlin::sim_http_client dunlin::http dunlin::crypto)
