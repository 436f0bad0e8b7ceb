# Programs that measure Dunlin; the product links none of this. They are built into apps/, where
# scripts that were written for the first release look for them.
foreach(folder balance_trace bench fanout replay scale soak)
  add_subdirectory(${folder} ${PROJECT_BINARY_DIR}/apps/${folder})
endforeach()

# No test runs these. tools/bench builds the ones that it needs, and tools/package --release all of them.
set(benchmarks dunlin-balance dunlin-fanout dunlin-kv dunlin-library dunlin-readers dunlin-replay dunlin-scale)
set_target_properties(${benchmarks} PROPERTIES EXCLUDE_FROM_ALL ON)
add_custom_target(benchmarks)
add_dependencies(benchmarks ${benchmarks})
