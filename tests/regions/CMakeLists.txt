dunlin_test(test_regions NODE SOURCES copy_test.cpp promotion_test.cpp LINK dunlin::trials)
