dunlin_test(test_proxy LEAN GROUP lines SOURCES request_tracker_test.cpp proxy_header_test.cpp line_test.cpp
  line_rest_test.cpp line_turns_test.cpp line_listener_test.cpp LINK dunlin::proxy dunlin::sim_network)
dunlin_test(test_real_line LEAN GROUP lines SOURCES real_line_test.cpp LINK dunlin::proxy)
dunlin_test(test_rehome LEAN GROUP lines SOURCES rehome_test.cpp
  LINK dunlin::proxy dunlin::sim_http_client dunlin::http dunlin::crypto)
