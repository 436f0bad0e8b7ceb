# What the command line shares with the node it starts.
dunlin_library(cluster_files COLD GROUP cluster_view SOURCES admin_tokens.cpp cluster_files.cpp invitations.cpp sealing_file.cpp LINK dunlin::layout dunlin::topology dunlin::crypto dunlin::kms dunlin::observe fmt::fmt)
dunlin_library(admin_client COLD GROUP cluster_view SOURCES admin_client.cpp LINK dunlin::cluster_files dunlin::http)
dunlin_library(layout COLD GROUP cluster_view SOURCES layout.cpp seed.cpp whole_file.cpp LINK dunlin::cluster_map dunlin::topology dunlin::protocol dunlin::disk fmt::fmt)
dunlin_library(node_status COLD GROUP cluster_view SOURCES coherence_status.cpp nodes_status.cpp proto_json.cpp LINK dunlin::admin_api_protocol dunlin::crypto dunlin::vocabulary dunlin::messages dunlin::topology Boost::json fmt::fmt)

# A node over ports of any kind.
dunlin_library(node NODE COLD SOURCES node.cpp ballast.cpp home.cpp node_balance.cpp life.cpp message_loss.cpp node_cache.cpp layout_seeker.cpp note_keeper.cpp
    node_database.cpp node_router.cpp node_managers.cpp node_log.cpp incarnation.cpp node_storage.cpp
    node_gauges.cpp node_sealing_manager.cpp node_secrets.cpp secret_delivery.cpp node_figures.cpp node_inspection.cpp actor_states.cpp node_faults.cpp cache_instruction.cpp
    node_keys.cpp node_declarations.cpp node_discovery.cpp node_regions.cpp gate_ports.cpp node_layout.cpp node_roster.cpp node_settings.cpp node_access.cpp node_audit.cpp node_backups.cpp node_disks.cpp node_disk_watch.cpp
    node_folder.cpp folder_guard.cpp folder_record.cpp outgoing_hold.cpp roles.cpp node_files.cpp node_classes.cpp node_events.cpp node_replication.cpp node_tenants.cpp node_rest.cpp
  LINK dunlin::auditor dunlin::audit_module dunlin::scrub dunlin::damage_module dunlin::size_manager dunlin::walk_manager dunlin::walks_module dunlin::sizes_module dunlin::heartbeat_merger dunlin::tenant_manager dunlin::usage_module dunlin::file_limits_module dunlin::importing_module dunlin::replication dunlin::replication_module dunlin::events dunlin::event_module dunlin::class_manager dunlin::class_module dunlin::store_link dunlin::file_manager dunlin::file_module dunlin::nfs_gateway dunlin::rpc
    dunlin::key_manager dunlin::recovery dunlin::disk_pool dunlin::backup_gateway dunlin::backup_scheduler dunlin::backup_job_module dunlin::steward dunlin::warden dunlin::carrier dunlin::discovery dunlin::region dunlin::page_endpoint dunlin::relay dunlin::inspector dunlin::port_faults dunlin::node_status dunlin::cluster_files dunlin::layout dunlin::messages dunlin::query_type dunlin::observe dunlin::links dunlin::page_link dunlin::disk
    dunlin::operator_registrar dunlin::operator_module dunlin::settings_desk dunlin::cluster_settings_module dunlin::watch_desk
    dunlin::storage dunlin::partition dunlin::partition_router dunlin::storage_node dunlin::coordinator
    dunlin::secrets_protocol dunlin::sealing_manager dunlin::sealing_module dunlin::kms_module dunlin::declarations dunlin::declarations_module dunlin::user_module
    dunlin::collector dunlin::message_queue dunlin::cache_subscriber dunlin::near_cache dunlin::lease_holder dunlin::coherence_sampler dunlin::s3_gateway dunlin::management dunlin::access_node dunlin::node_manager dunlin::balance_source dunlin::admission dunlin::balancer dunlin::proxy)

# The ports of a node in a process.
dunlin_library(assembly NODE GROUP assembly SOURCES leg_port.cpp process_ports.cpp spare_memory.cpp
  LINK dunlin::outlets dunlin::node dunlin::node_status dunlin::process_load dunlin::balance_records dunlin::http dunlin::tls_wire dunlin::tls_bulk dunlin::crypto dunlin::scheduling
    Boost::json fmt::fmt)

# The metadata proxy as a process.
dunlin_library(proxy_process GROUP assembly SOURCES run_proxy.cpp
  LINK dunlin::metadata_proxy dunlin::relay dunlin::scheduling dunlin::crypto fmt::fmt)
