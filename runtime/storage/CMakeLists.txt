dunlin_library(storage LEAN GROUP disk SOURCES buffered_store.cpp key_ranges.cpp memory_store.cpp sqlite_background.cpp sqlite_checkpoint_io.cpp sqlite_connection.cpp sqlite_copy.cpp sqlite_install.cpp sqlite_log_file.cpp
  sqlite_log_mark.cpp sqlite_page_scan.cpp sqlite_renewal.cpp sqlite_shared.cpp sqlite_stamp.cpp sqlite_store.cpp sqlite_upgrade.cpp sqlite_vfs.cpp
  LINK dunlin::disk dunlin::vocabulary dunlin::observe SQLite3::SQLite3 ALONE sqlite_copy.cpp sqlite_renewal.cpp)
