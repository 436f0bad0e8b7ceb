dunlin_test(test_watch_cores LEAN SOURCES client_test.cpp desk_test.cpp web_port_test.cpp LINK dunlin::http dunlin::bucket_cache dunlin::watch_core)
dunlin_test(test_watches NODE GROUP clients SOURCES files_test.cpp protocol_test.cpp situations_test.cpp LINK dunlin::trials)
