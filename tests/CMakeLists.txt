# Tests spend their time in the code that they test, so their own code gets little optimisation. The linker may prefer
# a test's copy of a template to the product's, which is why whole clusters and Raft keep -O1.
set(gtest <gmock/gmock.h> <gtest/gtest.h>)
dunlin_headers(dunlin_test_headers HEADERS ${gtest} OPTIONS -O0)
dunlin_headers(dunlin_lean_test_headers LEAN HEADERS ${gtest} OPTIONS -O1)
dunlin_headers(dunlin_node_test_headers HEADERS ${gtest} [["apps/testkit/virtual_cluster.hpp"]] OPTIONS -O1)
foreach(headers dunlin_test_headers dunlin_lean_test_headers dunlin_node_test_headers)
  target_link_libraries(${headers} PRIVATE GTest::gtest GTest::gmock)
endforeach()
add_subdirectory(unit)
foreach(folder cluster files classes events regions tenants modules fuzz simulation scenarios process)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()

# Who may know whom (and the checker itself, which must find what it should).
add_test(NAME layers COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/check_layers ${PROJECT_SOURCE_DIR})
add_test(NAME layers_self_test COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/check_layers --self-test)

# What pages and comments cite is there.
add_test(NAME docs COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/check_docs)
add_test(NAME docs_self_test COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/check_docs --self-test)

add_test(NAME reference_pages COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/reference --check)
set_tests_properties(reference_pages PROPERTIES ENVIRONMENT "DUNLIN_BINARY=$<TARGET_FILE:dunlin>")

# No mistake that is planted for the tests of the checkers is in what users run.
if(NOT DUNLIN_PLANTED)
  add_test(NAME no_planted_bugs COMMAND /bin/bash ${PROJECT_SOURCE_DIR}/tools/check_unplanted $<TARGET_FILE:dunlin>)
endif()
