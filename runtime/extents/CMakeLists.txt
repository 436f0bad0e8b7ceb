dunlin_library(extents SOURCES extent_recovery.cpp extent_store.cpp extent_survey.cpp extent_writing.cpp index_rows.cpp page_header.cpp
  LINK dunlin::disk dunlin::vocabulary dunlin::planted)
