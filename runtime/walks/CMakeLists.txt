dunlin_library(bucket_walk COLD SOURCES bucket_walk.cpp rewind_plan.cpp LINK dunlin::walks_protocol dunlin::file_client)
