dunlin_library(s3_client LEAN GROUP outlets SOURCES client.cpp rules.cpp signature.cpp transport.cpp web.cpp LINK dunlin::crypto CURL::libcurl pugixml::pugixml fmt::fmt)
dunlin_library(store_address GROUP client SOURCES store_address.cpp LINK dunlin::s3_client dunlin::topology dunlin::protocol)
