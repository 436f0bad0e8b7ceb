# Every scenario, simulated, from the same seeds each time; tools/scenarios runs more, or runs them live.
file(GLOB scenarios CONFIGURE_DEPENDS *.lua operations/*.lua services/*.lua)
foreach(file ${scenarios})
  get_filename_component(name ${file} NAME_WE)
  set(topology ${PROJECT_SOURCE_DIR}/tools/topologies/laptop.toml)
  if(name MATCHES "^regions_")
    set(topology ${PROJECT_SOURCE_DIR}/tools/topologies/two-regions.toml)
  elseif(file MATCHES "/services/[^/]+$")
    set(topology ${CMAKE_CURRENT_SOURCE_DIR}/services/cluster.toml)
  endif()
  foreach(seed 1 2)
    add_test(NAME scenario.${name}.${seed}
      COMMAND dunlin run ${topology} ${file} --seed ${seed} --seeds 1 --jobs 1)
    set_tests_properties(scenario.${name}.${seed} PROPERTIES PROCESSORS 2)
  endforeach()
  set_tests_properties(scenario.${name}.2 PROPERTIES LABELS slow)
endforeach()

# These look for races in files. tools/scenarios --planted shows what they find.
file(GLOB scenarios CONFIGURE_DEPENDS files/*.lua)
foreach(file ${scenarios})
  get_filename_component(name ${file} NAME_WE)
  add_test(NAME scenario.${name}.1 COMMAND dunlin run ${CMAKE_CURRENT_SOURCE_DIR}/files/cluster.toml ${file} --seed 1)
  set_tests_properties(scenario.${name}.1 PROPERTIES PROCESSORS 2 LABELS slow)
endforeach()
add_test(NAME scenario.pages_outlast_the_collector.1 WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/pages
  COMMAND dunlin run cluster.toml pages_outlast_the_collector.lua --seed 1 --limit 30h)
set_tests_properties(scenario.pages_outlast_the_collector.1 PROPERTIES LABELS "slow;extended" TIMEOUT 900)

# `dunlin run` and the simulated shell, as people use and misuse them.
add_test(NAME scenario_runner COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py -v)
set_tests_properties(scenario_runner PROPERTIES TIMEOUT 250 LABELS slow PROCESSORS 2
  ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:dunlin>;PYTHONDONTWRITEBYTECODE=1")
