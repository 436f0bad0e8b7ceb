dunlin_test(test_inspector SOURCES faulty_ports_test.cpp hop_log_test.cpp inspector_test.cpp rights_test.cpp
  LINK dunlin::inspector dunlin::port_faults)
target_compile_definitions(test_inspector PRIVATE DUNLIN_PROTO_ROOT="${PROJECT_SOURCE_DIR}/messages")
