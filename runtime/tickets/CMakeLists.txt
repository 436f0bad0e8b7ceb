dunlin_library(tickets SOURCES tickets.cpp LINK dunlin::crypto dunlin::planted dunlin::protocol fmt::fmt)
