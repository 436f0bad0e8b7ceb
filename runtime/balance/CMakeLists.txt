# Pure: what is decided of numbers alone, for access nodes, balancers, the topology file and replays.
dunlin_library(balance LEAN GROUP balance_cores SOURCES acceptance.cpp declared_meter.cpp load_meter.cpp settings.cpp settings_mistakes.cpp LINK dunlin::vocabulary fmt::fmt)
