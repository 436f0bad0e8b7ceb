dunlin_test(test_snapshots NODE GROUP file_features SOURCES clones_test.cpp cluster_test.cpp copies_test.cpp costs_test.cpp files_test.cpp rewind_test.cpp s3_test.cpp LINK dunlin::trials)
