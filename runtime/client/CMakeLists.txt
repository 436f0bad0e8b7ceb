dunlin_library(client SOURCES actor_client.cpp LINK dunlin::messages dunlin::query_type dunlin::observe)
