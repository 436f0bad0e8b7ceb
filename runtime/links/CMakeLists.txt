dunlin_library(link_core LEAN GROUP links SOURCES link_core.cpp link_core_idle.cpp LINK dunlin::vocabulary)
dunlin_library(links GROUP links SOURCES frames.cpp link.cpp link_directory.cpp link_table.cpp links.cpp note_lane.cpp reception.cpp
  LINK dunlin::link_core dunlin::messages dunlin::observe dunlin::scheduling ALONE reception.cpp)

dunlin_library(tls_wire LEAN GROUP sockets SOURCES doorkeeper.cpp tls_wire.cpp
  LINK dunlin::sockets dunlin::crypto dunlin::observe)
add_subdirectory(pages)
dunlin_library(tls_bulk LEAN GROUP sockets SOURCES bulk/accepted_connection.cpp bulk/bulk_connection.cpp bulk/bulk_frames.cpp
  bulk/dialled_connection.cpp bulk/peer_pool.cpp bulk/tls_bulk.cpp
  LINK dunlin::tls_wire)
