dunlin_protocol(shipping)
dunlin_protocol(replication_orders)
dunlin_library(replication_rules GROUP messages SOURCES rules.cpp
  LINK dunlin::shipping_protocol dunlin::replication_orders_protocol dunlin::file_messages dunlin::cluster_map dunlin::releases dunlin::vocabulary)
