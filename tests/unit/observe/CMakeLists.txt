dunlin_test(test_observe LEAN GROUP caches SOURCES bucket_traffic_test.cpp goal_watch_test.cpp observe_test.cpp planted_test.cpp request_watch_test.cpp resource_limits_test.cpp LINK dunlin::observe)
