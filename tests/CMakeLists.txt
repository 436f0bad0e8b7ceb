dunlin_headers(dunlin_test_headers HEADERS <gmock/gmock.h> <gtest/gtest.h> OPTIONS ${DUNLIN_TEST_OPTIONS})
target_link_libraries(dunlin_test_headers PRIVATE GTest::gtest GTest::gmock)
add_subdirectory(unit)
foreach(folder cluster fuzz simulation scenarios process)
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

# No mistake that is planted for the tests of the checkers is in what users run.
if(NOT DUNLIN_PLANTED)
  add_test(NAME no_planted_bugs COMMAND /bin/bash ${PROJECT_SOURCE_DIR}/tools/check_unplanted $<TARGET_FILE:dunlin>)
endif()
