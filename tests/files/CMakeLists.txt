dunlin_test(test_files NODE SOURCES cache_test.cpp cluster_test.cpp gateways_test.cpp load_test.cpp s3_test.cpp spread_test.cpp LINK dunlin::trials)
dunlin_test(test_nfs SOURCES posix_test.cpp protocol_test.cpp versions_test.cpp LINK dunlin::trials)
