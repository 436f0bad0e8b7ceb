dunlin_library(audit LEAN SOURCES recorded_exchange.cpp LINK dunlin::http_exchange dunlin::vocabulary Boost::json fmt::fmt)
