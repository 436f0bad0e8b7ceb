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
  # __FILE__ must be the same in every checkout, or a second checkout would miss the cache.
  add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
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

# dunlin_headers(NAME [LEAN] [HEADERS…] [OPTIONS…]): what most files read, and HEADERS, compiled once for all of them.
# LEAN leaves out CAF and Protobuf.
function(dunlin_headers name)
  cmake_parse_arguments(ARG "LEAN" "" "HEADERS;OPTIONS" ${ARGN})
  file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp CONTENT "// Nothing but a precompiled header.\n")
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  target_compile_options(${name} PRIVATE ${ARG_OPTIONS})
  target_link_libraries(${name} PRIVATE dunlin_options Boost::headers PkgConfig::XXHASH fmt::fmt)
  if(NOT ARG_LEAN)
    target_link_libraries(${name} PRIVATE dunlin::protocol caf::core)
    list(PREPEND ARG_HEADERS <caf/all.hpp> [["messages/v1.hpp"]])
  endif()
  if(DUNLIN_CCACHE)
    set_property(TARGET ${name} PROPERTY CXX_COMPILER_LAUNCHER
      sh ${PROJECT_SOURCE_DIR}/tools/cmake/compile_header.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
  endif()
  target_precompile_headers(${name} PRIVATE <algorithm> <chrono> <deque> <functional> <map> <memory> <mutex> <optional>
    <random> <set> <string> <variant> <vector> <fmt/format.h> ${ARG_HEADERS})
endfunction()

# dunlin_library(NAME [LEAN|NODE] [COLD] SOURCES … LINK targets… [ALONE sources…]): one static library, alias dunlin::NAME.
# LEAN: it uses neither CAF nor Protobuf. NODE: it includes node.hpp. COLD: its speed does not matter.
function(dunlin_library name)
  cmake_parse_arguments(ARG "LEAN;NODE;COLD" "" "SOURCES;LINK;ALONE" ${ARGN})
  set_source_files_properties(${ARG_ALONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_library(dunlin_${name} STATIC ${ARG_SOURCES})
  add_library(dunlin::${name} ALIAS dunlin_${name})
  target_link_libraries(dunlin_${name} PUBLIC dunlin_options ${ARG_LINK})
  if(ARG_COLD)
    target_compile_options(dunlin_${name} PRIVATE $<$<CONFIG:Release>:-O1>)
  endif()
  set(headers dunlin_headers)
  if(ARG_LEAN)
    set(headers dunlin_lean_headers)
  elseif(ARG_NODE)
    set(headers dunlin_node_headers)
  endif()
  target_precompile_headers(dunlin_${name} REUSE_FROM ${headers})
endfunction()

# dunlin_test(NAME [LEAN|NODE] SOURCES … LINK … [ALONE sources…]): one GoogleTest binary; every TEST becomes a ctest.
# A test is compiled with the options of its precompiled header (tests/CMakeLists.txt).
function(dunlin_test name)
  cmake_parse_arguments(ARG "LEAN;NODE" "" "SOURCES;LINK;ALONE" ${ARGN})
  set_source_files_properties(${ARG_ALONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE dunlin_options ${ARG_LINK} GTest::gtest GTest::gmock GTest::gtest_main)
  set(headers dunlin_test_headers)
  if(ARG_LEAN)
    set(headers dunlin_lean_test_headers)
  elseif(ARG_NODE)
    set(headers dunlin_node_test_headers)
  endif()
  get_target_property(options ${headers} COMPILE_OPTIONS)
  target_compile_options(${name} PRIVATE ${options})
  target_precompile_headers(${name} REUSE_FROM ${headers})
  # Large pages: a virtual cluster fills a hundred megabytes within a second.
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST PROPERTIES TIMEOUT 300
    ENVIRONMENT "GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.trim_threshold=1073741824:glibc.malloc.mmap_threshold=1073741824")
endfunction()

# dunlin_protocol(NAME): compiles NAME.proto of the current folder into dunlin::NAME_protocol. Only the targets that
# include its header are built again when it changes.
function(dunlin_protocol name)
  set(source ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/${name}.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/${name}.pb.h)
  add_custom_command(OUTPUT ${generated} DEPENDS ${source} VERBATIM
    COMMAND protobuf::protoc -I${PROJECT_SOURCE_DIR} -I${PROJECT_SOURCE_DIR}/messages --cpp_out=${PROJECT_BINARY_DIR} ${source})
  add_library(dunlin_${name}_protocol STATIC ${generated})
  add_library(dunlin::${name}_protocol ALIAS dunlin_${name}_protocol)
  target_compile_options(dunlin_${name}_protocol PRIVATE ${DUNLIN_SHAREABLE})
  target_link_libraries(dunlin_${name}_protocol PUBLIC dunlin::protocol)
endfunction()
