dunlin_library(tickets SOURCES tickets.cpp LINK dunlin::crypto dunlin::protocol fmt::fmt)
