dunlin_test(test_leases NODE GROUP clients SOURCES frozen_test.cpp leases_test.cpp nfs_reads_test.cpp s3_reads_test.cpp LINK dunlin::trials)
