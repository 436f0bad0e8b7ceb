dunlin_test(test_discovery LEAN GROUP caches SOURCES discovery_core_test.cpp neighbours_test.cpp LINK dunlin::discovery_core fmt::fmt)
