dunlin_headers(dunlin_node_headers HEADERS [["apps/assembly/node.hpp"]])

foreach(folder assembly admin process backup testkit worlds scenario embedded balance_model dunlin check)
  add_subdirectory(${folder})
endforeach()
