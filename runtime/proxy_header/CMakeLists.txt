# The proxy writes it and the HTTP entry reads it.
dunlin_library(proxy_header LEAN GROUP base SOURCES proxy_header.cpp LINK dunlin::vocabulary dunlin::crc32c)
