dunlin_library(leg_table LEAN GROUP balance_cores SOURCES leg_table.cpp LINK dunlin::vocabulary)
# Pure: the fleets of tests and what-if run them as they are.
dunlin_library(admission_cores LEAN GROUP balance_cores SOURCES admission_core.cpp demand_book.cpp peer_table.cpp rebalancer.cpp LINK dunlin::balance)
dunlin_library(admission GROUP balancing SOURCES admission.cpp admission_moves.cpp admission_offers.cpp admission_words.cpp
    connection/connection.cpp connection/connection_table.cpp
  LINK dunlin::admission_cores dunlin::leg_table dunlin::topology dunlin::messages dunlin::observe)
dunlin_library(process_load LEAN GROUP balance_cores SOURCES process_load.cpp LINK dunlin::observe dunlin::leg_table dunlin::balance)
dunlin_library(balance_records GROUP balancing SOURCES record_files.cpp LINK dunlin::vocabulary dunlin::protocol)
