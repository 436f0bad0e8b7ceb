dunlin_library(warden COLD SOURCES warden.cpp LINK dunlin::jobs dunlin::messages dunlin::observe)
