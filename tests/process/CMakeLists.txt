# The real binary from a topology file on loopback, with the S3 clients people use. One at a time: each
# starts a cluster of three processes.
if(TARGET dunlin)
  foreach(name first_object clients topology_edits replaced_disks released_data hosts kill_a_node restart_and_drain coherence roles balance access full_disk bad_input operators trial overload shell discovery regions region_cut moves released_growth backup renewal upgrade machines
      folders honest_status archives guards alerts)
    add_test(NAME process.${name}
      COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py -v)
    set_tests_properties(process.${name} PROPERTIES LABELS process RUN_SERIAL TRUE TIMEOUT 300 SKIP_RETURN_CODE 77
      ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:dunlin>;DUNLIN_CHECK=$<TARGET_FILE:dunlin-check>;DUNLIN_OVERLOAD=$<TARGET_FILE:dunlin-overload>;PYTHONDONTWRITEBYTECODE=1")
  endforeach()
  set_tests_properties(process.released_data PROPERTIES TIMEOUT 600)  # it starts each released cluster twice

  # Another project that finds Dunlin installed; the one that fetches it is built by tools/test.
  add_test(NAME process.library COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_library.py Library.test_installed -v)
  set_tests_properties(process.library PROPERTIES LABELS process TIMEOUT 170
    ENVIRONMENT "DUNLIN_BUILD=${PROJECT_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endif()

dunlin_test(test_embedded SOURCES embedded_test.cpp LINK dunlin::dunlin)
dunlin_test(test_fixture SOURCES fixture_test.cpp LINK dunlin::testing)
