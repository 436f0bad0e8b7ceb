dunlin_library(s3_client LEAN SOURCES rules.cpp transport.cpp web.cpp LINK dunlin::crypto CURL::libcurl pugixml::pugixml fmt::fmt)
