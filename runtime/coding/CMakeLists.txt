dunlin_library(codec LEAN SOURCES codec.cpp stripe_core.cpp LINK dunlin::vocabulary dunlin::crc32c)
dunlin_library(coding SOURCES stripe_fetch.cpp LINK dunlin::codec dunlin::classes dunlin::messages)
