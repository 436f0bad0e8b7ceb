dunlin_library(lease_table GROUP partition SOURCES lease_table.cpp replica_terms.cpp row_activity.cpp
  LINK dunlin::vocabulary dunlin::planted dunlin::protocol PkgConfig::XXHASH)
