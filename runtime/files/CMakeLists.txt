dunlin_library(file_client GROUP client SOURCES adoption.cpp batcher.cpp calls.cpp chain.cpp folding.cpp optimizer.cpp rules.cpp segments.cpp
  LINK dunlin::standby_wait dunlin::file_messages dunlin::crypto dunlin::crc32c dunlin::observe dunlin::policy fmt::fmt)
