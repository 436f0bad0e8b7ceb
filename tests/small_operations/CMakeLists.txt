dunlin_test(test_small_operations NODE
  SOURCES closes_test.cpp costs_test.cpp leases_test.cpp nfs_reads_test.cpp patches_test.cpp rows_test.cpp s3_reads_test.cpp LINK dunlin::trials)
