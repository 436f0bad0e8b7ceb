dunlin_library(near_cache_core LEAN GROUP cache_cores
  SOURCES entry_store.cpp near_cache_core.cpp near_cache_core_keep.cpp near_cache_core_listing.cpp near_cache_core_updates.cpp
  LINK dunlin::vocabulary dunlin::planted)
dunlin_library(cached_type GROUP near_cache SOURCES cached_type.cpp mirror_listing.cpp near_cache_status.cpp partial_values.cpp
  LINK dunlin::near_cache_core dunlin::protocol dunlin::file_messages ALONE mirror_listing.cpp)
dunlin_library(near_cache GROUP near_cache SOURCES near_cache.cpp
  LINK dunlin::cached_type dunlin::client dunlin::messages dunlin::observe)
dunlin_library(lease_holder GROUP near_cache SOURCES lease_checks.cpp lease_holder.cpp LINK dunlin::client dunlin::planted dunlin::messages)
