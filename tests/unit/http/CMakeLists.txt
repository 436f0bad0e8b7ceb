dunlin_test(test_http LEAN GROUP streams SOURCES guard_test.cpp response_head_test.cpp body_reader_test.cpp server_test.cpp
  abuse_test.cpp client_test.cpp tls_server_test.cpp web_test.cpp LINK dunlin::http)
dunlin_test(test_legs LEAN GROUP streams SOURCES leg_test.cpp hand_over_test.cpp hand_over_bodies_test.cpp
  LINK dunlin::http dunlin::sim_network)
dunlin_test(test_sim_http LEAN GROUP streams SOURCES sim_http_test.cpp LINK dunlin::sim_http)
