dunlin_library(lease_holder GROUP near_cache SOURCES lease_holder.cpp LINK dunlin::client dunlin::messages)
