dunlin_test(test_archive SOURCES archive_test.cpp catalog_test.cpp progress_test.cpp LINK dunlin::backup dunlin::sim_disk)
