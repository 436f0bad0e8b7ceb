dunlin_headers(dunlin_node_headers HEADERS <boost/json.hpp> [["apps/assembly/node.hpp"]])
target_link_libraries(dunlin_node_headers PRIVATE Boost::json)

foreach(folder assembly cluster_view admin console process backup importing testkit worlds scenario embedded balance_model dunlin check)
  add_subdirectory(${folder})
endforeach()
