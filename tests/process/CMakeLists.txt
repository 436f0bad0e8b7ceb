# The real binary from a topology file on loopback, with the S3 clients people use. Each starts a cluster of its own.
set(own_network ${PROJECT_SOURCE_DIR}/tests/support/own_network.sh)
execute_process(COMMAND ${own_network} true RESULT_VARIABLE own_network_refused ERROR_QUIET)
set(environment DUNLIN_BINARY=$<TARGET_FILE:dunlin> DUNLIN_CHECK=$<TARGET_FILE:dunlin-check> DUNLIN_BUILD=${PROJECT_BINARY_DIR}
  DUNLIN_OVERLOAD=$<TARGET_FILE:dunlin-overload> PYTHONDONTWRITEBYTECODE=1)

# process_tests(NAME… [QUICK] [LONG] [FIXED_PORTS] [SERIAL] [SLOTS n]): NAME is FILE or FILE.PART, for test_FILE.py.
# QUICK: tools/test --quick runs them. LONG: they start early. SERIAL: nothing runs beside them.
# SLOTS: each takes so many of the five slots of tools/test, because it needs the processor.
function(process_tests)
  cmake_parse_arguments(ARG "QUICK;LONG;FIXED_PORTS;SERIAL" "SLOTS" "" ${ARGN})
  set(properties RUN_SERIAL ${ARG_SERIAL} TIMEOUT 700 SKIP_RETURN_CODE 77)
  set(wrapper "")
  if(ARG_FIXED_PORTS AND own_network_refused)
    list(APPEND properties RESOURCE_LOCK fixed_ports)
  elseif(ARG_FIXED_PORTS)
    set(wrapper ${own_network})
  endif()
  if(NOT ARG_SLOTS)
    set(ARG_SLOTS 1)
  endif()
  # CTest starts the tests with the highest cost first. Those with few slots then fill the gaps.
  math(EXPR cost "1000 * ${ARG_SLOTS}")
  if(ARG_LONG)
    math(EXPR cost "${cost} + 500")
  endif()
  set(labels process)
  if(NOT ARG_QUICK)
    list(APPEND labels slow)
  endif()
  foreach(name ${ARG_UNPARSED_ARGUMENTS})
    string(REGEX MATCH "^([^.]+)\\.?(.*)" name ${name})
    add_test(NAME process.${name}
      COMMAND ${wrapper} /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_${CMAKE_MATCH_1}.py ${CMAKE_MATCH_2} -v)
    set_tests_properties(process.${name} PROPERTIES ${properties} PROCESSORS ${ARG_SLOTS} COST ${cost} LABELS "${labels}"
      ENVIRONMENT "${environment}")
  endforeach()
endfunction()

process_tests(clients replication nfs.Operations QUICK)
process_tests(command_line systemd)
process_tests(audit console_audit)
process_tests(self_service console_files)
process_tests(encrypted_files hashing)
process_tests(write_costs)
process_tests(small_write_costs.Copies small_write_costs.HangingDisk)
process_tests(small_write_costs.Sleeps SERIAL)
process_tests(file_limits.OneNode)
process_tests(file_limits.Guest SLOTS 2)
process_tests(image LONG)
process_tests(admin_tls remote)
process_tests(classes tenants QUICK LONG)
process_tests(topology_edits replaced_disks hosts coherence access full_disk bad_input operators discovery regions renewal honest_status
  guards alerts compatibility web_identity sign_in pools jobs clock damage restart_and_drain tools library.Library.test_installed)
process_tests(shell serve served_secrets moves operations disasters site_loss slow_disks events LONG)

# These use the ports of a released cluster or of laptop.toml.
process_tests(first_object backup QUICK FIXED_PORTS)
process_tests(restore_damage backup_schedule)
process_tests(import LONG)
process_tests(sealing plain_text)
process_tests(kms declarations settings)
process_tests(threads SLOTS 2)
process_tests(read_costs own_balancers)
process_tests(watch)
process_tests(kubernetes one_day LONG)
process_tests(disk_codes LONG SLOTS 2)
process_tests(archives folders released_growth upgrade FIXED_PORTS)
file(GLOB stored RELATIVE ${PROJECT_SOURCE_DIR}/tests/released CONFIGURE_DEPENDS ../released/*/*.tar.zst)
list(TRANSFORM stored REPLACE "(.+)/([^.]+).+" "released_data.ReleasedData.test_\\1_\\2")
set(oldest_and_newest released_data.ReleasedData.test_8d01fb8_cluster released_data.ReleasedData.test_7ad60dcb_cluster)
list(REMOVE_ITEM stored ${oldest_and_newest})
process_tests(${oldest_and_newest} QUICK FIXED_PORTS)
process_tests(${stored} FIXED_PORTS)

# Chromium, a Linux guest under emulation, or a client that never pauses keeps a core busy.
process_tests(console console_buckets console_tasks machines nfs.Applications nfs_clients.Spreading LONG SLOTS 2)
process_tests(snapshots LONG SLOTS 2)
process_tests(nfs_access.Access nfs_access.Defaults SLOTS 2)
process_tests(nfs_clients.Identity nfs_clients.Versions SLOTS 2)
# These also have deadlines of a few seconds, so they never run beside each other.
process_tests(kill_a_node QUICK SLOTS 3)
process_tests(trial region_cut balance SLOTS 3)
# These judge a rate or a short duration.
process_tests(nfs_state SLOTS 2)
process_tests(overload roles nfs.Failover SERIAL)

dunlin_test(test_embedded LEAN SOURCES embedded_test.cpp LINK dunlin::dunlin)
dunlin_test(test_fixture LEAN SOURCES fixture_test.cpp LINK dunlin::testing)
dunlin_test(test_library_cache LEAN SOURCES ../watches/library_test.cpp LINK dunlin::testing)
