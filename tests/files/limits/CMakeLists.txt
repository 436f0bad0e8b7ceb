dunlin_test(test_file_limits NODE GROUP files SOURCES expiry_test.cpp large_files_test.cpp quotas_test.cpp volumes_test.cpp LINK dunlin::trials)
