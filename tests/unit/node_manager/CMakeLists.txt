dunlin_test(test_node_manager GROUP assembly SOURCES node_manager_test.cpp LINK dunlin::node_manager)
