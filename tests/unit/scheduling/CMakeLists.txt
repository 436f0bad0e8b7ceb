dunlin_test(test_scheduling GROUP runtime SOURCES performer_test.cpp queues_test.cpp scheduler_test.cpp turns_here_test.cpp wake_timer_test.cpp LINK dunlin::scheduling)
