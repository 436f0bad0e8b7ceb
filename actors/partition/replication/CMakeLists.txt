dunlin_library(replication_module GROUP modules SOURCES backlog.cpp batches.cpp landing.cpp module.cpp ordering.cpp pairs.cpp receipts.cpp staging.cpp
  LINK dunlin::partition_machine dunlin::file_module)
