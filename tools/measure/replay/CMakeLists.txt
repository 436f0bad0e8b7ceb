#The yardstick of near caches : pure, then the actor that drives a cluster by it.
dunlin_library(
    replay_core LEAN SOURCES ledger.cpp model.cpp plan.cpp trace.cpp LINK dunlin::vocabulary fmt::fmt)
dunlin_library(replay GROUP replay SOURCES driver.cpp item_words.cpp LINK dunlin::replay_core dunlin::messages)
dunlin_library(replay_virtual NODE GROUP replay SOURCES virtual_run.cpp LINK dunlin::replay dunlin::testkit)

add_executable(dunlin-replay main.cpp report.cpp)
dunlin_link(dunlin-replay dunlin::replay_virtual dunlin::assembly CLI11::CLI11 Boost::json fmt::fmt)
target_precompile_headers(dunlin-replay REUSE_FROM dunlin_node_headers)
