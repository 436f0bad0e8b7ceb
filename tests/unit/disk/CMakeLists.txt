dunlin_test(test_disk LEAN GROUP disks SOURCES appender_test.cpp crc32c_test.cpp disk_test.cpp disk_timings_test.cpp sim_disk_test.cpp timed_disk_test.cpp wal_crash_test.cpp wal_damage_test.cpp wal_posix_test.cpp wal_record_test.cpp wal_renewal_test.cpp wal_test.cpp
  LINK dunlin::disk dunlin::sim_disk)
