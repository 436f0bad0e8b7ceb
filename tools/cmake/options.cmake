# What every target of ours is compiled with.
add_library(dunlin_options INTERFACE)
target_compile_features(dunlin_options INTERFACE cxx_std_20)
# For the shared library apps/embedded, of which others see only what says so. All alike: a precompiled header is
# taken only by who has the options that it was made with.
set(DUNLIN_SHAREABLE -fPIC -fvisibility=hidden -fvisibility-inlines-hidden)
target_compile_options(dunlin_options INTERFACE ${DUNLIN_SHAREABLE})
# g++ 12 at -O2 is wrong about two things: overlapping copies in std::string operator+ (gcc bug
# 105651), and the inactive members of a moved std::variant (gcc bug 80635).
target_compile_options(dunlin_options INTERFACE -Wall -Wextra -Wpedantic -Werror
  -Wno-missing-field-initializers -Wno-restrict -Wno-maybe-uninitialized)
target_include_directories(dunlin_options INTERFACE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
# The precompiled header is only taken by whoever defines the same.
target_compile_definitions(dunlin_options INTERFACE $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
# This is a header instead of a flag, so that switching the option rebuilds only the files that read it.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/runtime/observe/planted_option.hpp CONTENT "#cmakedefine DUNLIN_PLANTED\n")
if(DUNLIN_SANITIZE)
  target_compile_options(dunlin_options INTERFACE -fsanitize=address,undefined -fno-sanitize=null
    -fno-omit-frame-pointer)
  target_link_options(dunlin_options INTERFACE -fsanitize=address,undefined)
endif()
if(DUNLIN_FUZZ)
  # The warnings are g++'s. What a sanitizer finds must end the fuzzer, or it goes unnoticed.
  # clang 14 cannot compile coroutines with the check of function types.
  target_compile_options(dunlin_options INTERFACE -w -fsanitize=fuzzer-no-link -fno-sanitize-recover=undefined
    -fno-sanitize=function)
endif()

find_program(DUNLIN_CCACHE ccache)
if(DUNLIN_CCACHE)
  # ccache needs this sloppiness and -fpch-preprocess to cache a file that uses a precompiled header.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${DUNLIN_CCACHE})
  add_compile_options($<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
endif()
find_program(DUNLIN_MOLD mold)
if(DUNLIN_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# Most of a compiler's time goes into headers and templates, which files that are compiled together share (preset
# release). Names of their own must then differ, or one of them stands after ALONE.
if(CMAKE_UNITY_BUILD)
  target_compile_options(dunlin_options INTERFACE -Wno-subobject-linkage)  # "another file" is the same one there
endif()

# dunlin_headers(NAME [HEADERS…] [OPTIONS…]): what most files read, and HEADERS, compiled once for all of them.
function(dunlin_headers name)
  cmake_parse_arguments(ARG "" "" "HEADERS;OPTIONS" ${ARGN})
  file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp CONTENT "// Nothing but a precompiled header.\n")
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  target_compile_options(${name} PRIVATE ${ARG_OPTIONS})
  target_link_libraries(${name} PRIVATE dunlin_options dunlin::protocol caf::core Boost::headers PkgConfig::XXHASH fmt::fmt)
  target_precompile_headers(${name} PRIVATE <algorithm> <chrono> <deque> <functional> <map> <memory> <mutex> <optional>
    <random> <set> <string> <variant> <vector> <fmt/format.h> <caf/all.hpp> [["messages/v1.hpp"]] ${ARG_HEADERS})
endfunction()

# dunlin_library(NAME SOURCES … LINK targets… [ALONE sources…]): one static library a folder, alias dunlin::NAME.
function(dunlin_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK;ALONE" ${ARGN})
  set_source_files_properties(${ARG_ALONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_library(dunlin_${name} STATIC ${ARG_SOURCES})
  add_library(dunlin::${name} ALIAS dunlin_${name})
  target_link_libraries(dunlin_${name} PUBLIC dunlin_options ${ARG_LINK})
  target_precompile_headers(dunlin_${name} REUSE_FROM dunlin_headers)
endfunction()

# Tests spend their time in what they test: their own code is compiled in half the time so.
set(DUNLIN_TEST_OPTIONS -O1)

# dunlin_test(NAME SOURCES … LINK … [ALONE sources…]): one GoogleTest binary; every TEST becomes a ctest.
function(dunlin_test name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK;ALONE" ${ARGN})
  set_source_files_properties(${ARG_ALONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE dunlin_options ${ARG_LINK} GTest::gtest GTest::gmock GTest::gtest_main)
  target_compile_options(${name} PRIVATE ${DUNLIN_TEST_OPTIONS})
  target_precompile_headers(${name} REUSE_FROM dunlin_test_headers)
  # Large pages: a virtual cluster fills a hundred megabytes within a second (tools/measure/soak/main.cpp).
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST PROPERTIES TIMEOUT 170
    ENVIRONMENT "GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.trim_threshold=1073741824:glibc.malloc.mmap_threshold=1073741824")
endfunction()
