dunlin_protocol(events)
dunlin_protocol(targets COLD)
dunlin_library(event_rules GROUP messages SOURCES rules.cpp LINK dunlin::events_protocol dunlin::targets_protocol dunlin::vocabulary)
