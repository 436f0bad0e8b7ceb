# The cluster of whoever names no FILE: the one that tools/up starts, beside its file.
set(laptop ${PROJECT_SOURCE_DIR}/tools/topologies/laptop.toml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${laptop})
file(READ ${laptop} laptop_topology)
string(REPLACE "../../.dunlin/laptop" "laptop" laptop_topology "${laptop_topology}")
configure_file(laptop_topology.hpp.in laptop_topology.hpp @ONLY)

# One file a subcommand. The library is apart from main.cpp so that tests can run the same commands
# over another run_node.
set(with_cli11
    admin.cpp apply.cpp archive_access.cpp audit.cpp backup.cpp backup_schedule.cpp balance.cpp bucket.cpp bucket_view.cpp cache.cpp check.cpp classes.cpp clock.cpp coherence.cpp completion.cpp console.cpp damage.cpp disks.cpp
    dispatch.cpp down.cpp env.cpp events.cpp examples.cpp replication.cpp store_words.cpp explain.cpp faults.cpp help.cpp init.cpp light_client.cpp load.cpp members.cpp moves.cpp node.cpp
    operators.cpp proxy.cpp quota.cpp reading_token.cpp recover.cpp regions.cpp renew.cpp renew_keys.cpp restart.cpp restore.cpp run.cpp scrub.cpp sealing.cpp shell.cpp settings.cpp
    snapshot.cpp
    jobs.cpp kms.cpp pool.cpp status.cpp tenant_files.cpp tenants.cpp up.cpp usage.cpp what_if.cpp worlds.cpp
    access_words.cpp account_client.cpp file_word.cpp disk_orders.cpp grants.cpp grow.cpp import.cpp json_output.cpp ready.cpp serve.cpp spellings.cpp users.cpp watch_bucket.cpp kubernetes/commands.cpp)
set(without_cli11
    apply_plan.cpp balance_view.cpp cache_view.cpp card.cpp class_view.cpp coherence_view.cpp damage_line.cpp damage_view.cpp directory_quota.cpp jobs_view.cpp
    customer_client.cpp remote_cluster.cpp signed_endpoint.cpp
    follow.cpp hold.cpp launch.cpp light_transfers.cpp log_rotation.cpp moves_view.cpp order_client.cpp own_cluster.cpp poll.cpp porter_line.cpp process.cpp prompt.cpp
    sealing_view.cpp restart_policy.cpp rollout.cpp run_processes.cpp steward_line.cpp supervisor.cpp watch.cpp
    devices.cpp disk_protection.cpp disk_watch.cpp invitation.cpp key_copies.cpp member_watch.cpp secret_files.cpp secret_sender.cpp secret_sharing.cpp serve_settings.cpp minio_habits.cpp bucket_contents.cpp served_disks.cpp served_folder.cpp
    kubernetes/api.cpp kubernetes/controller.cpp kubernetes/founding.cpp kubernetes/keys.cpp kubernetes/plan.cpp)
dunlin_library(commands COLD SOURCES ${with_cli11} ${without_cli11} preflight.cpp kept_layout.cpp
  LINK dunlin::account_orders_protocol dunlin::assembly dunlin::bucket_cache dunlin::node_process dunlin::s3_client pugixml::pugixml
    dunlin::kms_orders_protocol dunlin::tenant_orders_protocol dunlin::backup_web dunlin::importing dunlin::cluster_files dunlin::crc32c dunlin::crypto dunlin::file_client dunlin::file_messages dunlin::http dunlin::layout
    dunlin::sealing_protocol dunlin::walks_protocol dunlin::node_status dunlin::observe dunlin::progress dunlin::proxy_process dunlin::s3_gateway dunlin::scenario dunlin::topology
    dunlin::admin_client dunlin::cluster_settings_protocol dunlin::operator_rules dunlin::clock_protocol dunlin::cluster_view dunlin::console dunlin::damage_protocol dunlin::job_report_protocol dunlin::what_if Boost::json CLI11::CLI11 CURL::libcurl PkgConfig::EDIT PkgConfig::GFSHARE fmt::fmt)
# CLI11 consists of headers, so each unit that includes it compiles all of it. The unity build has only one such unit.
set_target_properties(dunlin_commands PROPERTIES UNITY_BUILD_MODE GROUP)
foreach(group with_cli11 without_cli11)
  set_source_files_properties(${${group}} PROPERTIES UNITY_GROUP ${group})
endforeach()
if(TARGET dunlin_assembly)  # the one place that knows every role
  add_executable(dunlin main.cpp)
  dunlin_link(dunlin dunlin::commands dunlin::node_process)
  if(NOT DUNLIN_SANITIZE)  # decision 0005
    target_link_libraries(dunlin PRIVATE PkgConfig::TCMALLOC)
  endif()
endif()
