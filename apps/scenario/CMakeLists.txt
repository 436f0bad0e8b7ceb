# The vocabulary is Lua, compiled into the program; each file may use those before it.
set(modules "")
foreach(name library show tasks checks actors partitions watches faults clients users operations files classes events audit replication tenants sealing operators settings kms caches
    nodes services damage snapshots quotas buckets file_read_back opening prompt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS lua/${name}.lua)
  file(READ lua/${name}.lua text)
  string(APPEND modules "      R\"lua(${text})lua\",\n")
endforeach()
configure_file(vocabulary.cpp.in vocabulary.cpp @ONLY)
dunlin_library(scenario_vocabulary LEAN COLD GROUP scenario SOURCES ${CMAKE_CURRENT_BINARY_DIR}/vocabulary.cpp)

dunlin_library(scenario_history LEAN COLD SOURCES file_history.cpp file_order.cpp file_tree.cpp history.cpp listing_history.cpp lock_history.cpp nfs_record.cpp
  LINK dunlin::crypto dunlin::linearizable fmt::fmt)
dunlin_library(scenario COLD GROUP scenario SOURCES actor_primitives.cpp client_primitives.cpp fault_primitives.cpp lua_message.cpp primitives.cpp sandbox.cpp stage.cpp
    backup_primitives.cpp cache_primitives.cpp file_primitives.cpp operation_primitives.cpp service_primitives.cpp
  LINK dunlin::backup dunlin::nfs_client dunlin::scenario_vocabulary dunlin::scenario_history dunlin::worlds PkgConfig::LUA)
