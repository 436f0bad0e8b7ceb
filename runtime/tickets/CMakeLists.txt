dunlin_library(tickets GROUP client SOURCES tickets.cpp LINK dunlin::crypto dunlin::planted dunlin::protocol fmt::fmt)
