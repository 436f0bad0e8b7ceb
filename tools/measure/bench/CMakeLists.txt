add_executable(dunlin-kv kv_driver.cpp)
dunlin_link(dunlin-kv dunlin::assembly CLI11::CLI11 fmt::fmt)

add_executable(dunlin-overload overload_driver.cpp)
target_link_libraries(dunlin-overload PRIVATE dunlin_options CLI11::CLI11 fmt::fmt)

dunlin_library(balance_figures LEAN SOURCES balance_figures.cpp LINK Boost::headers fmt::fmt)
add_executable(dunlin-balance balance_driver.cpp balance_sink.cpp)
target_link_libraries(dunlin-balance PRIVATE dunlin_options dunlin::balance_figures dunlin::balance_trace Boost::headers CLI11::CLI11 fmt::fmt)
target_precompile_headers(dunlin-kv REUSE_FROM dunlin_node_headers)

add_executable(dunlin-nfs nfs_driver.cpp)
target_link_libraries(dunlin-nfs PRIVATE dunlin::nfs_client dunlin::rpc dunlin::crypto fmt::fmt)
target_precompile_headers(dunlin-nfs REUSE_FROM dunlin_headers)

add_executable(dunlin-readers readers_driver.cpp)
dunlin_link(dunlin-readers dunlin::trials)
target_precompile_headers(dunlin-readers REUSE_FROM dunlin_node_headers)

add_executable(dunlin-library library_driver.cpp)
target_link_libraries(dunlin-library PRIVATE dunlin_options dunlin::dunlin)
