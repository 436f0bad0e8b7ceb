dunlin_test(test_raft LEAN
  SOURCES bench_of_cores.cpp election_test.cpp invariants_test.cpp lease_test.cpp log_test.cpp member.cpp members_test.cpp progress_test.cpp
          reads_test.cpp regroup_test.cpp replication_test.cpp rest_test.cpp simulation.cpp simulation_test.cpp snapshot_test.cpp transfer_test.cpp
  LINK dunlin::raft dunlin::raft_invariants)
