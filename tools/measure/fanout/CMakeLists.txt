add_executable(dunlin-fanout main.cpp drive.cpp flood.cpp light_node.cpp listen.cpp redis.cpp writer.cpp)
dunlin_link(dunlin-fanout dunlin::assembly CLI11::CLI11 Boost::json fmt::fmt)
target_precompile_headers(dunlin-fanout REUSE_FROM dunlin_node_headers)
if(NOT DUNLIN_SANITIZE)
  target_link_libraries(dunlin-fanout PRIVATE PkgConfig::TCMALLOC)  # as nodes have it
endif()
