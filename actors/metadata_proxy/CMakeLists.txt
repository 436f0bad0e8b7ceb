dunlin_library(metadata_proxy SOURCES metadata_proxy.cpp proxy_directory.cpp upstream.cpp LINK dunlin::s3_core dunlin::messages dunlin::http_exchange dunlin::topology dunlin::observe Boost::json)
