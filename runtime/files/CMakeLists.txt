dunlin_library(file_client SOURCES calls.cpp rules.cpp segments.cpp
  LINK dunlin::file_messages dunlin::crypto dunlin::crc32c dunlin::policy)
