dunlin_library(walk_manager COLD GROUP desks SOURCES emptying.cpp order_work.cpp rewinding.cpp walk_manager.cpp
  LINK dunlin::bucket_walk dunlin::jobs dunlin::root_calls dunlin::s3_core fmt::fmt)
