dunlin_library(region COLD SOURCES desk.cpp embassy.cpp envoy.cpp follower.cpp gate.cpp orders.cpp
  LINK dunlin::messages dunlin::http dunlin::topology dunlin::crypto dunlin::observe fmt::fmt)
