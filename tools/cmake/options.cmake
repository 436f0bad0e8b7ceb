# What every target of ours is compiled with.
add_library(dunlin_options INTERFACE)
target_compile_features(dunlin_options INTERFACE cxx_std_23)
# For the shared library apps/embedded, of which others see only what says so. All alike: a precompiled header is
# taken only by who has the options that it was made with.
set(DUNLIN_SHAREABLE -fPIC -fvisibility=hidden -fvisibility-inlines-hidden)
target_compile_options(dunlin_options INTERFACE ${DUNLIN_SHAREABLE})
# The code is kept free of warnings on Debian 12. Elsewhere, a warning from a newer compiler or library must not stop the build.
cmake_host_system_information(RESULT system QUERY DISTRIB_ID DISTRIB_VERSION_ID)
if(system STREQUAL "debian;12")
  set(strict -Werror)
endif()
target_compile_options(dunlin_options INTERFACE -Wall -Wextra -Wpedantic ${strict} -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # GCC is a tenth faster when it collects its garbage only beyond 2 GiB.
  add_compile_options(--param=ggc-min-heapsize=1048576)
  # Unoptimized code would otherwise instantiate and call std::move and std::forward.
  add_compile_options(-ffold-simple-inlines)
  # -Og compiles a fifth faster than -O1.
  set(cold -Og)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND cold -munroll-only-small-loops -mvzeroupper)  # -O2 implies these, and a precompiled header records them.
  endif()
  set(DUNLIN_COLD_OPTIONS "$<$<CONFIG:Release>:${cold}>")
  # GCC is wrong about the inactive members of a moved std::variant (GCC bug 80635). In a unity build, it also takes each
  # source for a header, and the frames of Boost.Asio's coroutines for wrongly deleted.
  target_compile_options(dunlin_options INTERFACE -Wno-maybe-uninitialized -Wno-subobject-linkage
    -Wno-mismatched-new-delete)
endif()
# Without optimization, libstdc++ checks its preconditions. CAF fails that when it spawns an actor without arguments.
target_compile_definitions(dunlin_options INTERFACE _GLIBCXX_NO_ASSERTIONS)
target_include_directories(dunlin_options INTERFACE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
# The precompiled header is only taken by whoever defines the same.
target_compile_definitions(dunlin_options INTERFACE $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
# Debian's libspdlog exports its own copies of fmt's functions, which abort when "{:?}" meets truncated UTF-8.
# libfmt must therefore be loaded first.
target_link_options(dunlin_options INTERFACE "LINKER:--push-state,--no-as-needed,$<TARGET_FILE:fmt::fmt>,--pop-state")
# This is a header instead of a flag, so that switching the option rebuilds only the files that read it.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/runtime/observe/planted_option.hpp CONTENT "#cmakedefine DUNLIN_PLANTED\n")
if(DUNLIN_SANITIZE)
  target_compile_options(dunlin_options INTERFACE -fsanitize=address,undefined -fno-sanitize=null
    -fno-omit-frame-pointer)
  target_link_options(dunlin_options INTERFACE -fsanitize=address,undefined)
endif()
if(DUNLIN_FUZZ)
  # The other builds check the warnings. What a sanitizer finds must end the fuzzer, or it goes unnoticed.
  target_compile_options(dunlin_options INTERFACE -w -fsanitize=fuzzer-no-link -fno-sanitize-recover=undefined)
endif()

find_program(DUNLIN_CCACHE ccache)
if(DUNLIN_CCACHE)
  # ccache needs this sloppiness, and one option of each compiler, to cache a file that uses a precompiled header.
  # GCC recognizes a file with `#pragma once` in such a header by its exact bytes. ccache must therefore compare the files
  # themselves (CCACHE_DEPEND): the preprocessor's output stays the same when only a comment changes.
  set(settings CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    # clang's precompiled headers contain absolute paths, so two checkouts must not share them.
    list(APPEND settings CCACHE_BASEDIR=)
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  else()
    list(APPEND settings CCACHE_BASEDIR=${PROJECT_SOURCE_DIR})
    add_compile_options(-fpch-preprocess)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER env ${settings} ${DUNLIN_CCACHE})
  # __FILE__ must be the same in every checkout, or a second checkout would miss the cache.
  add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND NOT CMAKE_CROSSCOMPILING)
  # clang spends about a tenth of its time in glibc's allocator.
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${pkgcfg_lib_TCMALLOC_tcmalloc_minimal})
elseif(NOT CMAKE_CROSSCOMPILING AND NOT PROJECT_BINARY_DIR MATCHES "[ :]")  # LD_PRELOAD splits a path at a space or colon.
  set(huge_pages ${PROJECT_BINARY_DIR}/huge_pages.so)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -O2 -shared -fPIC -nostdlib++ ${CMAKE_CURRENT_LIST_DIR}/huge_pages.cpp -o ${huge_pages}
    COMMAND_ERROR_IS_FATAL ANY)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${huge_pages} GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864)
endif()
find_program(DUNLIN_MOLD mold)
if(DUNLIN_MOLD)
  add_link_options(-fuse-ld=mold)
endif()
