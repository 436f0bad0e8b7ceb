dunlin_library(auditor COLD SOURCES auditor.cpp key_uses.cpp log_delivery.cpp pages.cpp queries.cpp scan.cpp store.cpp target_delivery.cpp
  LINK dunlin::audit dunlin::audit_protocol dunlin::jobs dunlin::crypto dunlin::observe dunlin::topology Boost::json)
