dunlin_library(extents SOURCES extent_recovery.cpp extent_store.cpp extent_survey.cpp extent_writing.cpp index_rows.cpp page_header.cpp
  page_reading.cpp pages_at_hand.cpp LINK Boost::headers dunlin::disk dunlin::vocabulary dunlin::planted)
