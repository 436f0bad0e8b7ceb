dunlin_protocol(guestbook COLD)
dunlin_library(guestbook NODE COLD SOURCES entries.cpp role.cpp LINK dunlin::guestbook_protocol dunlin::admin)
