dunlin_library(warden SOURCES warden.cpp LINK dunlin::messages dunlin::observe)
