dunlin_protocol(guestbook)
dunlin_library(guestbook NODE COLD SOURCES entries.cpp role.cpp LINK dunlin::guestbook_protocol dunlin::admin)
