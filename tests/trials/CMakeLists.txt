# What proves Dunlin's own code on the testkit: workloads, checks of its insides, and their mix.
dunlin_library(trials NODE COLD
  SOURCES audit_workload.cpp backup_workload.cpp brake_check.cpp bucket_policy_workload.cpp bucket_workload.cpp cache_checks.cpp client_workload.cpp clock_check.cpp copy_watch.cpp full_disk_check.cpp hang_check.cpp kms_workload.cpp layout_check.cpp line_checks.cpp lookup_workload.cpp
    object_workload.cpp page_ledger.cpp quiet_checks.cpp race_workload.cpp register_workload.cpp rest_checks.cpp state_checks.cpp status_check.cpp trial.cpp user_workload.cpp
    operator_workload.cpp piece_workload.cpp quota_check.cpp sums_check.cpp quota_workload.cpp ticket_workload.cpp version_workload.cpp recovery_check.cpp
    files/acl_model.cpp files/chain_races.cpp files/file_storms.cpp files/file_checks.cpp files/file_model.cpp files/file_races.cpp files/file_workload.cpp files/plain_text.cpp files/virtual_mount.cpp files/reader_crowd.cpp
    files/volume_checks.cpp files/volume_scene.cpp files/volume_workload.cpp
    files/snapshot_checks.cpp files/snapshot_workload.cpp
    files/delegation_workload.cpp files/index_races.cpp
    class_checks.cpp classes/class_orders.cpp classes/class_scenes.cpp classes/class_workload.cpp classes/class_world.cpp
    damage/damage_trial.cpp damage/damage_world.cpp undo/undo_trial.cpp undo/undo_writer.cpp
    events/event_ledger.cpp events/event_workload.cpp
    watches/file_watch_workload.cpp watches/virtual_cache.cpp watches/watch_scenes.cpp watches/watch_workload.cpp
    lease_scenes/cluster_scripts.cpp lease_scenes/lease_scenes.cpp lease_scenes/lease_stage.cpp leases/lease_workload.cpp leases/quiet_files.cpp leases/quiet_items.cpp lease_scenes/standby_scripts.cpp
    regions/proxy_reader.cpp regions/region_trial.cpp regions/site_clients.cpp regions/standby_world.cpp regions/two_way_workload.cpp
    tenants/file_scene.cpp tenants/pool_scene.cpp tenants/tenant_trial.cpp tenants/tenant_world.cpp scenes.cpp sealing_workload.cpp state_watch.cpp
    directed/cache_scripts.cpp directed/directed_trials.cpp directed/page_scripts.cpp directed/partition_scripts.cpp directed/steps.cpp
    trial_checks.cpp rows/contents.cpp rows/identities.cpp rows/outbox.cpp rows/ticks.cpp growth_workload.cpp settings_workload.cpp
    declaration_workload.cpp schedule_workload.cpp
  LINK dunlin::admin dunlin::cluster_settings_protocol dunlin::local_files dunlin::metadata_proxy dunlin::backup dunlin::bucket_cache dunlin::relay dunlin::testkit)

dunlin_library(local_files COLD SOURCES files/local_files.cpp LINK dunlin::usage_module dunlin::importing_module dunlin::replication_module dunlin::event_module dunlin::class_module dunlin::file_module dunlin::nfs_client dunlin::nfs_core dunlin::piece_walk dunlin::storage)
