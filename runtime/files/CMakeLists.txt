dunlin_library(file_client SOURCES batcher.cpp calls.cpp folding.cpp rules.cpp segments.cpp
  LINK dunlin::file_messages dunlin::crypto dunlin::crc32c dunlin::policy)
