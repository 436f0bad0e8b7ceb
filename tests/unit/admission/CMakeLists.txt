dunlin_test(test_admission_cores GROUP admission SOURCES admission_core_test.cpp demand_book_test.cpp leg_table_test.cpp peer_table_test.cpp process_load_test.cpp rebalancer_test.cpp record_files_test.cpp
  LINK dunlin::admission_cores dunlin::leg_table dunlin::process_load dunlin::balance_records)
dunlin_test(test_admission GROUP admission SOURCES admission_test.cpp admission_moves_test.cpp LINK dunlin::admission dunlin::crypto)
