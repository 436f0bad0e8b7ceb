dunlin_library(scheduling GROUP links SOURCES frugal_clock.cpp frugal_scheduler.cpp input_threads.cpp shared_queues.cpp turn_meter.cpp turn_watch.cpp turns_here.cpp LINK dunlin::messages)
