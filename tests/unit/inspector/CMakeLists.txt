dunlin_test(test_inspector SOURCES faulty_ports_test.cpp hop_log_test.cpp inspector_test.cpp rights_test.cpp
  LINK dunlin::inspector dunlin::port_faults)
