add_subdirectory(machine)

dunlin_test(test_announcer GROUP cache_actors
  SOURCES announcer_core_test.cpp change_memory_test.cpp gathered_updates_test.cpp queue_selection_test.cpp
  LINK dunlin::announcer_core)

dunlin_test(test_partition
  SOURCES announcing_test.cpp group_clock_test.cpp leader_desk_test.cpp leader_duties_test.cpp lending_test.cpp log_writer_test.cpp partition_leader_test.cpp partition_replica_test.cpp
    raft_codec_test.cpp replica_releases_test.cpp replica_snapshot_test.cpp replica_world.cpp state_comparison_test.cpp
  LINK dunlin::partition dunlin::client dunlin::raft_invariants dunlin::sim_disk dunlin::storage)

dunlin_test(test_rest_board LEAN GROUP caches SOURCES rest_board_test.cpp LINK dunlin::rest_board)
