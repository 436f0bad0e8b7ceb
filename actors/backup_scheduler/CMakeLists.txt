dunlin_library(backup_scheduler COLD GROUP desks SOURCES backup_scheduler.cpp LINK dunlin::jobs dunlin::client dunlin::backup_rules dunlin::topology)
