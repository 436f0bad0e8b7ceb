dunlin_library(key_manager COLD GROUP key_managers SOURCES cluster_logins.cpp key_manager.cpp key_orders.cpp used_keys.cpp
  LINK dunlin::kms dunlin::kms_orders_protocol dunlin::kms_records_protocol dunlin::sealing_protocol dunlin::file_messages dunlin::jobs dunlin::client dunlin::observe)
add_subdirectory(sealing)
