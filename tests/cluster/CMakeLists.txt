# Whole clusters on virtual time.
dunlin_test(test_cluster NODE
  SOURCES access_history_test.cpp backup_schedule_test.cpp chaos_test.cpp checkers_test.cpp coherence_objects_test.cpp coherence_races_test.cpp discovery_test.cpp
    fault_verbs_test.cpp virtual_cluster_test.cpp disks_test.cpp flood_test.cpp flood_world.cpp folders_test.cpp linearizable_test.cpp
    lookup_watch_test.cpp moves_test.cpp page_guards_test.cpp pieces_test.cpp proxy_test.cpp regions_test.cpp regrouping_test.cpp
    releases_test.cpp renewal_test.cpp repair_test.cpp coherence_test.cpp safeguards_test.cpp shared_log_test.cpp sizes_test.cpp
    small_bodies_test.cpp snapshot_test.cpp sweep_batch_test.cpp sweep_test.cpp trial_test.cpp users_test.cpp replay_test.cpp scale_test.cpp
    map_changes_test.cpp zones_test.cpp jobs_test.cpp growth_test.cpp declarations_test.cpp rows_test.cpp traffic_history_test.cpp walks_test.cpp
  LINK dunlin::trials dunlin::admin dunlin::metadata_proxy dunlin::replay_virtual dunlin::backup_worker)
