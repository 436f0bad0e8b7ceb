dunlin_library(warden COLD SOURCES warden.cpp LINK dunlin::messages dunlin::observe)
