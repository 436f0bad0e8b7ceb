dunlin_library(extents LEAN GROUP extents SOURCES extent_checking.cpp extent_recovery.cpp extent_store.cpp extent_survey.cpp extent_writing.cpp extent_filtering.cpp extent_gathering.cpp index_rows.cpp page_counts.cpp page_header.cpp
  page_reading.cpp pages_at_hand.cpp sector_sums.cpp LINK Boost::headers dunlin::disk dunlin::vocabulary dunlin::planted)
dunlin_library(disk_pool LEAN GROUP extents SOURCES disk_choice.cpp disk_pool.cpp disk_pool_reading.cpp disk_pool_tending.cpp disk_search.cpp
  LINK dunlin::extents dunlin::observe)
