dunlin_test(test_archive GROUP services SOURCES archive_test.cpp catalog_test.cpp progress_test.cpp schedule_rules_test.cpp LINK dunlin::backup dunlin::backup_rules dunlin::sim_disk)
