dunlin_library(tenant_manager COLD GROUP desks SOURCES file_limits.cpp journal.cpp office.cpp orders.cpp space.cpp tenant_manager.cpp usage_report.cpp
  LINK dunlin::jobs dunlin::classes dunlin::tenancy dunlin::tenant_orders_protocol dunlin::client dunlin::crypto dunlin::policy dunlin::topology dunlin::cluster_map dunlin::file_client dunlin::file_messages)
