dunlin_test(test_collector GROUP services
  SOURCES absent_node_test.cpp brake_test.cpp collector_test.cpp garbage_cursor_test.cpp named_parts_test.cpp plan_test.cpp sweep_ledger_test.cpp
    expirer_test.cpp
  LINK dunlin::collector dunlin::partition_machine)
