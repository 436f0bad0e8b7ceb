dunlin_test(test_message_queue GROUP cache_actors SOURCES delivery_test.cpp news_test.cpp queue_core_test.cpp LINK dunlin::queue_wire)

dunlin_test(test_message_queue_actor GROUP cache_actors SOURCES message_queue_test.cpp queue_world.cpp
  LINK dunlin::message_queue dunlin::partition dunlin::sim_disk)
add_executable(queue_bench EXCLUDE_FROM_ALL queue_bench.cpp)
target_link_libraries(queue_bench PRIVATE dunlin_options dunlin::queue_wire)
