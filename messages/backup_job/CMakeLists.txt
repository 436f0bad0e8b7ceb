dunlin_protocol(backup_job COLD)
dunlin_library(backup_rules COLD SOURCES rules.cpp LINK dunlin::backup_job_protocol fmt::fmt)
