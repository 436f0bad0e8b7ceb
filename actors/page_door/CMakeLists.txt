dunlin_library(page_door GROUP endpoints SOURCES page_door.cpp LINK dunlin::jobs dunlin::messages dunlin::tickets dunlin::crc32c dunlin::http_exchange dunlin::observe)
