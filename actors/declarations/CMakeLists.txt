dunlin_library(declarations COLD GROUP desks SOURCES applier.cpp buckets.cpp identities.cpp pass.cpp
  LINK dunlin::jobs dunlin::root_calls dunlin::cluster_settings_protocol dunlin::declarations_protocol dunlin::file_client dunlin::file_messages dunlin::policy dunlin::topology pugixml::pugixml fmt::fmt)
