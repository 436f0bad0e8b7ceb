dunlin_library(file_manager COLD SOURCES chain_watch.cpp conversion.cpp file_manager.cpp janitor.cpp orders.cpp reports.cpp tuning.cpp LINK dunlin::jobs dunlin::file_client dunlin::client)
