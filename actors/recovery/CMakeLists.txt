dunlin_library(recovery SOURCES recovery.cpp recovery_plan.cpp LINK dunlin::messages dunlin::observe)
