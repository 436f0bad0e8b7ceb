# The cluster of whoever names no FILE: the one that tools/up starts, beside its file.
set(laptop ${PROJECT_SOURCE_DIR}/tools/topologies/laptop.toml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${laptop})
file(READ ${laptop} laptop_topology)
string(REPLACE "../../.dunlin/laptop" "laptop" laptop_topology "${laptop_topology}")
configure_file(laptop_topology.hpp.in laptop_topology.hpp @ONLY)

# One file a subcommand. The library is apart from main.cpp so that tests can run the same commands
# over another run_node.
dunlin_library(commands COLD
  SOURCES dispatch.cpp load.cpp init.cpp check.cpp completion.cpp up.cpp down.cpp node.cpp own_cluster.cpp status.cpp cache.cpp coherence.cpp faults.cpp balance.cpp admin.cpp apply.cpp apply_plan.cpp env.cpp quota.cpp access_view.cpp
    balance_view.cpp cache_view.cpp card.cpp cluster_view.cpp coherence_view.cpp launch.cpp log_rotation.cpp poll.cpp process.cpp restart_policy.cpp room_view.cpp supervisor.cpp watch.cpp what_if.cpp hold.cpp reading_token.cpp
    disks.cpp members.cpp moves.cpp moves_view.cpp regions.cpp rollout.cpp steward_line.cpp cluster_troubles.cpp help.cpp
  LINK dunlin::progress dunlin::cluster_files dunlin::layout dunlin::node_status dunlin::what_if dunlin::topology dunlin::crypto dunlin::observe dunlin::http
    CLI11::CLI11 Boost::json fmt::fmt ALONE admin.cpp)
# Those that can hold a whole simulated cluster.
dunlin_library(stage_commands COLD SOURCES explain.cpp prompt.cpp run.cpp run_processes.cpp shell.cpp worlds.cpp
  LINK dunlin::commands dunlin::scenario PkgConfig::EDIT)
# The metadata proxy, and its client.
dunlin_library(proxy_commands COLD SOURCES light_client.cpp light_transfers.cpp proxy.cpp
  LINK dunlin::commands dunlin::proxy_process dunlin::crc32c CURL::libcurl)
# What keeps a cluster for years.
dunlin_library(upkeep_commands COLD SOURCES archive_access.cpp backup.cpp porter_line.cpp renew.cpp renew_keys.cpp restart.cpp restore.cpp recover.cpp
  LINK dunlin::commands dunlin::backup_web dunlin::s3_gateway)
if(TARGET dunlin_assembly)  # the one place that knows every role
  add_executable(dunlin main.cpp)
  target_link_libraries(dunlin PRIVATE dunlin::stage_commands dunlin::proxy_commands dunlin::upkeep_commands dunlin::node_process)
  if(NOT DUNLIN_SANITIZE)  # decision 0005
    target_link_libraries(dunlin PRIVATE PkgConfig::TCMALLOC)
  endif()
endif()
