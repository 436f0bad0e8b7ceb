# Programs that measure Dunlin; the product links none of this. They are built into apps/, where
# scripts that were written for the first release look for them.
foreach(folder balance_trace bench fanout replay scale soak)
  add_subdirectory(${folder} ${PROJECT_BINARY_DIR}/apps/${folder})
endforeach()
