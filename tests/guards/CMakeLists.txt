set(sources nfs_guards_test.cpp outside_services_test.cpp replication_guards_test.cpp rights_paths_test.cpp rights_test.cpp)
dunlin_test(test_guards NODE SOURCES ${sources} LINK dunlin::trials dunlin::admin dunlin::outlets dunlin::console ALONE ${sources})
