dunlin_library(subscription_core LEAN GROUP cache_cores SOURCES queue_session.cpp subscription_core.cpp type_coverage.cpp LINK dunlin::vocabulary dunlin::planted)
dunlin_library(subscription_wire GROUP subscriber SOURCES subscription_wire.cpp LINK dunlin::subscription_core dunlin::protocol)
dunlin_library(cache_subscriber GROUP subscriber SOURCES cache_subscriber.cpp
  LINK dunlin::subscription_wire dunlin::messages dunlin::observe)
