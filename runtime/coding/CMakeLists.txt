dunlin_library(codec LEAN GROUP base SOURCES codec.cpp stripe_core.cpp summed_page.cpp LINK dunlin::vocabulary dunlin::crc32c)
dunlin_library(coding GROUP client SOURCES stripe_fetch.cpp LINK dunlin::codec dunlin::classes dunlin::messages)
