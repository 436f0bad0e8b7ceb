dunlin_test(test_coordinator GROUP pages SOURCES at_hand_test.cpp coordinator_test.cpp node_pace_test.cpp placement_test.cpp read_core_test.cpp write_core_test.cpp
  LINK dunlin::coordinator dunlin::storage_node dunlin::page_link)
