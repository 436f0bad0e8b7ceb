dunlin_library(crc32c LEAN GROUP base SOURCES crc32c.cpp LINK dunlin_options PkgConfig::ISAL)
dunlin_library(disk LEAN GROUP disk
  SOURCES appender.cpp disk_timings.cpp posix_disk.cpp renew.cpp timed_disk.cpp
    wal/log_index.cpp wal/record.cpp wal/recovery.cpp wal/ring.cpp wal/wal.cpp wal/writer.cpp
  LINK dunlin::vocabulary dunlin::observe dunlin::planted dunlin::crc32c fmt::fmt)
