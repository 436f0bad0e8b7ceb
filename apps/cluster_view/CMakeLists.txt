# The verdict of `dunlin status`, which the console shows too.
dunlin_library(cluster_view COLD GROUP cluster_view SOURCES access_view.cpp cluster_troubles.cpp cluster_view.cpp room_view.cpp urls.cpp
  LINK dunlin::node_status dunlin::layout Boost::json fmt::fmt)
