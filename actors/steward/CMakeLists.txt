# What stewards decide, free of CAF.
dunlin_library(steward_core SOURCES cut_choice.cpp load_plan.cpp orders.cpp range_plan.cpp report.cpp seating.cpp steps.cpp survey.cpp targets.cpp
  LINK dunlin::cluster_map dunlin::planted dunlin::protocol dunlin::vocabulary fmt::fmt)
dunlin_library(steward COLD SOURCES bureau.cpp cuts.cpp handover.cpp herald.cpp rounds.cpp steward.cpp
  LINK dunlin::steward_core dunlin::messages dunlin::observe)
