dunlin_test(test_inspector SOURCES faulty_ports_test.cpp hop_log_test.cpp inspector_test.cpp rights_test.cpp
  LINK dunlin::inspector dunlin::port_faults)
file(GLOB all_protos ${PROJECT_SOURCE_DIR}/messages/dunlin/v1/*.proto)
set(descriptors ${CMAKE_CURRENT_BINARY_DIR}/descriptors.pb)
add_custom_command(OUTPUT ${descriptors} DEPENDS ${all_protos} VERBATIM
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR}/messages --include_imports -o ${descriptors} ${all_protos})
target_sources(test_inspector PRIVATE ${descriptors})
target_compile_definitions(test_inspector PRIVATE DUNLIN_DESCRIPTORS="${descriptors}")
