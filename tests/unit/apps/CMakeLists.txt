dunlin_test(test_cluster_files GROUP assembly SOURCES balance_status_test.cpp ballast_test.cpp cluster_files_test.cpp founding_mark_test.cpp incarnation_test.cpp node_status_test.cpp secret_delivery_test.cpp seed_test.cpp
  LINK dunlin::cluster_files dunlin::node dunlin::node_status dunlin::sim_disk Boost::json)
# What was founded, and what a node's disk keeps of it.
dunlin_test(test_home GROUP assembly SOURCES find_layout_test.cpp home_test.cpp layout_file_test.cpp layout_test.cpp whole_file_test.cpp
  LINK dunlin::node dunlin::layout dunlin::crypto dunlin::sim_disk)
dunlin_test(test_admin GROUP assembly SOURCES admin_balance_test.cpp admin_http_test.cpp admin_test.cpp LINK dunlin::admin dunlin::sim_http)
dunlin_test(test_commands
  SOURCES apply_plan_test.cpp balance_view_test.cpp cache_view_test.cpp card_test.cpp cluster_view_test.cpp coherence_test.cpp completion_test.cpp disk_protection_test.cpp follow_test.cpp help_test.cpp jobs_view_test.cpp kubernetes_plan_test.cpp launch_test.cpp log_rotation_test.cpp process_test.cpp restart_policy_test.cpp rollout_test.cpp room_view_test.cpp secret_files_test.cpp access_view_test.cpp
  LINK dunlin::commands)

# The same commands over nodes that only answer /status: supervision proven apart from the cluster.
add_executable(fake_dunlin fake_dunlin.cpp)
target_link_libraries(fake_dunlin PRIVATE dunlin::commands)
target_compile_options(fake_dunlin PRIVATE ${DUNLIN_COLD_OPTIONS})
add_test(NAME supervision COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/supervision_test.py -v)
set_tests_properties(supervision PROPERTIES LABELS slow TIMEOUT 170
  ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:fake_dunlin>")

if(TARGET dunlin)
  add_test(NAME founding_marks COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/founding_test.py -v)
  set_tests_properties(founding_marks PROPERTIES TIMEOUT 170 ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:dunlin>")
endif()
