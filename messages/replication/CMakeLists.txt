dunlin_protocol(shipping)
dunlin_protocol(replication_orders COLD)
dunlin_protocol(transfers)
target_link_libraries(dunlin_transfers_protocol PUBLIC dunlin::shipping_protocol)
dunlin_library(replication_rules GROUP messages SOURCES rules.cpp
  LINK dunlin::shipping_protocol dunlin::replication_orders_protocol dunlin::file_messages dunlin::cluster_map dunlin::vocabulary)
