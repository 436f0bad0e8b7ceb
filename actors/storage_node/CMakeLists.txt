dunlin_library(storage_node_core LEAN GROUP storage_node SOURCES compare_core.cpp read_queue.cpp read_turns.cpp repair_core.cpp ticket_table.cpp LINK dunlin::vocabulary dunlin::planted)
dunlin_library(storage_node GROUP storage_node SOURCES extent_actors.cpp page_reads.cpp repair.cpp repair_comparing.cpp repair_contents.cpp repair_fetching.cpp repair_rebuilding.cpp scrubber.cpp storage_node.cpp storage_service.cpp yielding_reader.cpp
  LINK dunlin::storage_node_core dunlin::coding dunlin::extents dunlin::crypto dunlin::messages dunlin::observe ALONE scrubber.cpp storage_node.cpp)
