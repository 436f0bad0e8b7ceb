dunlin_library(jobs GROUP client SOURCES context.cpp metadata.cpp progress.cpp registry.cpp runner.cpp schedule.cpp stored_buckets.cpp
  LINK dunlin::replication_rules dunlin::job_report_protocol dunlin::client fmt::fmt)
