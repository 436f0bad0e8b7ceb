dunlin_test(test_storage LEAN GROUP stores SOURCES sqlite_checkpoint_io_test.cpp sqlite_checksum_test.cpp sqlite_install_test.cpp sqlite_log_file_test.cpp sqlite_restart_test.cpp sqlite_shared_test.cpp sqlite_store_test.cpp store_background_test.cpp store_crash_test.cpp store_test.cpp store_threads_test.cpp
  LINK dunlin::storage dunlin::disk dunlin::sim_disk)
