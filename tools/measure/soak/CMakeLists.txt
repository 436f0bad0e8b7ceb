# Many trials, each in a process of its own (docs/testing.md).
dunlin_library(soak LEAN COLD
  SOURCES report_json.cpp seed_process.cpp summary.cpp
  LINK dunlin::trials Boost::json fmt::fmt)
add_executable(dunlin-soak main.cpp)
target_link_libraries(dunlin-soak PRIVATE dunlin::soak CLI11::CLI11)
if(NOT DUNLIN_SANITIZE)  # a sixth of a seed's time was glibc's allocator
  target_link_libraries(dunlin-soak PRIVATE PkgConfig::TCMALLOC)
endif()
target_precompile_headers(dunlin-soak REUSE_FROM dunlin_node_headers)
