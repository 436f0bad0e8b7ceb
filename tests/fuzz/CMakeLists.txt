dunlin_library(fuzz_targets COLD
  SOURCES chunks.cpp form.cpp http.cpp nfs.cpp policy.cpp query.cpp signature.cpp targets.cpp xml.cpp
  LINK dunlin::fake_world dunlin::local_files dunlin::management dunlin::request_tracker)

dunlin_test(test_fuzz GROUP gateway SOURCES corpus_test.cpp LINK dunlin::fuzz_targets)

if(DUNLIN_FUZZ)
  add_executable(dunlin-fuzz main.cpp)
  target_link_libraries(dunlin-fuzz PRIVATE dunlin::fuzz_targets)
  target_link_options(dunlin-fuzz PRIVATE -fsanitize=fuzzer)
endif()
