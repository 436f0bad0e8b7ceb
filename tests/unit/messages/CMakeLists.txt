dunlin_test(test_messages GROUP runtime SOURCES bucket_hash_test.cpp error_test.cpp page_id_test.cpp run_set_test.cpp unfilled_test.cpp LINK dunlin::messages)
