dunlin_library(store_link GROUP endpoints SOURCES owner_marker.cpp page_format.cpp store_link.cpp store_session.cpp
  LINK dunlin::jobs dunlin::s3_client dunlin::crc32c dunlin::messages dunlin::observe)
