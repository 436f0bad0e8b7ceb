dunlin_library(raft LEAN GROUP raft
  SOURCES raft/raft_core.cpp raft/raft_damage.cpp raft/raft_election.cpp raft/raft_lease.cpp raft/raft_log.cpp raft/raft_members.cpp raft/raft_progress.cpp raft/raft_reads.cpp raft/raft_regroup.cpp raft/raft_replication.cpp raft/raft_rest.cpp raft/raft_roster.cpp raft/raft_snapshots.cpp
  LINK dunlin::vocabulary dunlin::planted)

# For tests and the testkit: no node asks it.
dunlin_library(raft_invariants LEAN GROUP raft SOURCES raft/raft_invariants.cpp LINK dunlin::raft)

add_subdirectory(machine)
add_subdirectory(audit)
add_subdirectory(files)
add_subdirectory(classes)
add_subdirectory(events)
add_subdirectory(replication)
add_subdirectory(importing)
add_subdirectory(sealing)
add_subdirectory(kms)
add_subdirectory(declarations)
add_subdirectory(users)
add_subdirectory(operators)
add_subdirectory(cluster_settings)
add_subdirectory(usage)
add_subdirectory(file_limits)
add_subdirectory(damage)
add_subdirectory(sizes)
add_subdirectory(backup_job)
add_subdirectory(walks)
add_subdirectory(rest)
add_subdirectory(leases)

dunlin_library(announcer_core GROUP partition
  SOURCES announcer/announcer_core.cpp announcer/change_memory.cpp announcer/gathered_updates.cpp announcer/queue_selection.cpp
  LINK dunlin::vocabulary dunlin::protocol)

dunlin_library(leader_core GROUP partition
  SOURCES leader/group_clock.cpp leader/state_comparison.cpp
  LINK dunlin::vocabulary dunlin::planted dunlin::protocol)

dunlin_library(partition GROUP partition
  SOURCES announcer/announcer.cpp announcer/announcer_figures.cpp replica/body_salvage.cpp leader/leader_desk.cpp leader/leader_duties.cpp leader/leader_rows.cpp replica/log_writer.cpp leader/partition_leader.cpp replica/partition_replica.cpp raft/raft_codec.cpp replica/replica_announcing.cpp replica/replica_applying.cpp replica/replica_damage.cpp replica/replica_disk.cpp replica/replica_leading.cpp replica/replica_lending.cpp replica/replica_mending.cpp replica/replica_moving.cpp replica/replica_resting.cpp replica/replica_snapshots.cpp replica/replica_turns.cpp replica/state_files.cpp replica/state_keeper.cpp
  LINK dunlin::raft dunlin::lease_table dunlin::rest_board dunlin::partition_machine dunlin::announcer_core dunlin::leader_core dunlin::messages dunlin::observe dunlin::disk dunlin::crypto dunlin::scheduling ALONE replica/log_writer.cpp leader/partition_leader.cpp)
