dunlin_library(tenancy GROUP client SOURCES board.cpp fair_queue.cpp lookup.cpp meter.cpp rate_limit.cpp LINK dunlin::usage_protocol dunlin::vocabulary)
