dunlin_library(client SOURCES actor_client.cpp LINK dunlin::messages dunlin::query_type dunlin::observe)
dunlin_library(standby_wait SOURCES standby_wait.cpp LINK dunlin::replication_rules dunlin::planted)
