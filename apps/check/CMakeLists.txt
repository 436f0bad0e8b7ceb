# Judges a history that was written down, as the trials of real processes (tests/process) do.
add_executable(dunlin-check main.cpp)
target_link_libraries(dunlin-check PRIVATE dunlin::verdict CLI11::CLI11)
