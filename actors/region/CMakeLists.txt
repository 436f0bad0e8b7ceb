dunlin_library(region COLD SOURCES desk.cpp embassy.cpp envoy.cpp follower.cpp gate.cpp orders.cpp news.cpp promotion.cpp authorities.cpp
  LINK dunlin::jobs dunlin::replication_orders_protocol dunlin::messages dunlin::http dunlin::topology dunlin::crypto dunlin::observe dunlin::policy fmt::fmt)
