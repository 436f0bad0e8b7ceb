dunlin_test(test_links GROUP runtime SOURCES link_core_test.cpp links_test.cpp local_roles_test.cpp on_demand_test.cpp tell_test.cpp
  LINK dunlin::links dunlin::crypto dunlin::sim_network)

dunlin_test(test_page_link GROUP pages SOURCES page_link_test.cpp LINK dunlin::page_link)

dunlin_test(test_real_links GROUP runtime SOURCES real_links_test.cpp LINK dunlin::links dunlin::tls_wire)

dunlin_test(test_tls_wire LEAN GROUP lines SOURCES tls_session_test.cpp tls_wire_test.cpp tls_wire_threads_test.cpp tls_bulk_test.cpp LINK dunlin::tls_wire dunlin::tls_bulk)
