dunlin_library(balance_source GROUP balancing SOURCES balance_source.cpp LINK dunlin::messages dunlin::observe dunlin::balance)
