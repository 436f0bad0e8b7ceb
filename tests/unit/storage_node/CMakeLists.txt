dunlin_test(test_storage_node SOURCES compare_core_test.cpp comparing_test.cpp disk_moves_test.cpp disk_threads_test.cpp failed_index_test.cpp read_queue_test.cpp read_turns_test.cpp repair_core_test.cpp repair_order_test.cpp storage_node_test.cpp ticket_table_test.cpp
  LINK dunlin::storage_node dunlin::page_link dunlin::sim_disk dunlin::storage dunlin::topology ALONE ticket_table_test.cpp)
