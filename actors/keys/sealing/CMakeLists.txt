dunlin_library(sealing_manager COLD GROUP key_managers SOURCES office.cpp report.cpp rewrapping.cpp rows.cpp sealing_manager.cpp secrets.cpp
  LINK dunlin::jobs dunlin::sealing_protocol dunlin::shipping_protocol dunlin::kms dunlin::client dunlin::file_client dunlin::crypto dunlin::cluster_map dunlin::observe fmt::fmt)
