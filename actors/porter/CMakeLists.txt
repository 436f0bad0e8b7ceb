dunlin_library(porter COLD GROUP agents SOURCES porter.cpp LINK dunlin::crypto dunlin::classes dunlin::file_client dunlin::jobs dunlin::kms dunlin::messages
  dunlin::sealing_protocol)
