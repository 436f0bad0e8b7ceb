dunlin_library(settings_merge COLD GROUP desks SOURCES merge.cpp LINK dunlin::cluster_settings_protocol dunlin::crypto dunlin::topology)
dunlin_library(settings_desk COLD GROUP desks SOURCES settings_desk.cpp LINK dunlin::settings_merge dunlin::jobs dunlin::observe fmt::fmt)
