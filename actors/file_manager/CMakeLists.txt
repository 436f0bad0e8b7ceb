dunlin_library(file_manager COLD SOURCES file_manager.cpp janitor.cpp orders.cpp LINK dunlin::file_client dunlin::client)
