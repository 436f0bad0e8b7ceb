# Judges a history that was written down, as the trials of real processes (tests/process) do.
dunlin_library(verdict LEAN SOURCES operation.cpp verdict.cpp LINK dunlin::scenario_history dunlin::vocabulary Boost::json fmt::fmt)
add_executable(dunlin-check main.cpp)
target_link_libraries(dunlin-check PRIVATE dunlin::verdict CLI11::CLI11)
target_compile_options(dunlin-check PRIVATE ${DUNLIN_COLD_OPTIONS})
