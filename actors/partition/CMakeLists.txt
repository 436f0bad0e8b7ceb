dunlin_library(raft
  SOURCES raft_core.cpp raft_election.cpp raft_lease.cpp raft_log.cpp raft_members.cpp raft_progress.cpp raft_reads.cpp raft_regroup.cpp raft_replication.cpp raft_roster.cpp raft_snapshots.cpp
  LINK dunlin::vocabulary dunlin::planted)

# For tests and the testkit: no node asks it.
dunlin_library(raft_invariants SOURCES raft_invariants.cpp LINK dunlin::raft)

add_subdirectory(machine)

dunlin_library(announcer_core
  SOURCES announcer_core.cpp change_memory.cpp gathered_updates.cpp queue_selection.cpp
  LINK dunlin::vocabulary dunlin::protocol)

dunlin_library(leader_core
  SOURCES group_clock.cpp state_comparison.cpp
  LINK dunlin::vocabulary dunlin::planted dunlin::protocol)

dunlin_library(partition
  SOURCES announcer.cpp announcer_figures.cpp body_salvage.cpp leader_desk.cpp leader_duties.cpp leader_rows.cpp log_writer.cpp partition_leader.cpp partition_replica.cpp raft_codec.cpp replica_announcing.cpp replica_applying.cpp replica_disk.cpp replica_leading.cpp replica_mending.cpp replica_moving.cpp replica_snapshots.cpp replica_turns.cpp state_files.cpp state_keeper.cpp
  LINK dunlin::raft dunlin::partition_machine dunlin::announcer_core dunlin::leader_core dunlin::messages dunlin::observe dunlin::disk dunlin::crypto dunlin::scheduling ALONE log_writer.cpp partition_leader.cpp)
