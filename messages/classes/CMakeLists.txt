dunlin_protocol(pages)
dunlin_protocol(orders)
dunlin_library(classes GROUP messages SOURCES classes.cpp policy.cpp LINK dunlin::cluster_map dunlin::pages_protocol fmt::fmt)
