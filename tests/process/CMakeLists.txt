# The real binary from a topology file on loopback, with the S3 clients people use. Each starts a cluster of its own.
if(TARGET dunlin)
  foreach(name first_object clients topology_edits replaced_disks released_data hosts kill_a_node restart_and_drain coherence roles balance access full_disk bad_input operators trial overload shell discovery regions region_cut moves released_growth backup renewal upgrade machines
      folders honest_status archives guards alerts compatibility operations console web_identity classes events disasters site_loss replication tenants pools)
    add_test(NAME process.${name}
      COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py -v)
    set_tests_properties(process.${name} PROPERTIES LABELS process TIMEOUT 400 COST 60 SKIP_RETURN_CODE 77
      ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:dunlin>;DUNLIN_CHECK=$<TARGET_FILE:dunlin-check>;DUNLIN_OVERLOAD=$<TARGET_FILE:dunlin-overload>;PYTHONDONTWRITEBYTECODE=1")
  endforeach()
  # These judge how long something takes, so nothing runs beside them.
  set_tests_properties(process.kill_a_node process.restart_and_drain process.coherence process.balance process.trial process.overload
    process.region_cut process.machines PROPERTIES RUN_SERIAL TRUE)
  # These use the fixed ports of a released cluster or of laptop.toml.
  set_tests_properties(process.archives process.backup process.first_object process.folders process.released_data
    process.released_growth process.upgrade PROPERTIES RESOURCE_LOCK fixed_ports COST 200)
  set_tests_properties(process.released_data PROPERTIES TIMEOUT 900)  # it starts each released cluster twice
  set_tests_properties(process.console PROPERTIES TIMEOUT 700)  # it stores 100,000 keys
  set_tests_properties(process.events PROPERTIES TIMEOUT 700)  # it starts RabbitMQ four times

  # Linux's NFS client runs under emulation, which needs a core for each guest.
  foreach(test nfs:Applications nfs:Failover nfs:Operations nfs_clients:Identity nfs_clients:Spreading nfs_clients:Versions)
    string(REPLACE ":" ";" test ${test})
    list(POP_FRONT test file part)
    add_test(NAME process.nfs.${part} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_${file}.py ${part} -v)
    set_tests_properties(process.nfs.${part} PROPERTIES LABELS process TIMEOUT 900 COST 100
      ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:dunlin>;PYTHONDONTWRITEBYTECODE=1")
  endforeach()
  set_tests_properties(process.nfs.Failover PROPERTIES RUN_SERIAL TRUE)

  add_test(NAME process.tools COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_tools.py -v)
  set_tests_properties(process.tools PROPERTIES LABELS process
    ENVIRONMENT "DUNLIN_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")

  # Another project that finds Dunlin installed; the one that fetches it is built by tools/test.
  add_test(NAME process.library COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_library.py Library.test_installed -v)
  set_tests_properties(process.library PROPERTIES LABELS process TIMEOUT 170
    ENVIRONMENT "DUNLIN_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endif()

dunlin_test(test_embedded LEAN SOURCES embedded_test.cpp LINK dunlin::dunlin)
dunlin_test(test_fixture LEAN SOURCES fixture_test.cpp LINK dunlin::testing)
