dunlin_library(client GROUP client SOURCES actor_client.cpp lease_board.cpp suspects.cpp LINK dunlin::messages dunlin::query_type dunlin::observe dunlin::planted dunlin::sizes_protocol)
dunlin_library(standby_wait GROUP client SOURCES standby_wait.cpp LINK dunlin::replication_rules dunlin::planted)
