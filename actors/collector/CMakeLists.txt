# What the collectors decide, free of CAF.
dunlin_library(collector_plan COLD GROUP collector SOURCES carrier_plan.cpp collector_plan.cpp garbage_cursor.cpp named_parts.cpp sweep_batch.cpp sweep_ledger.cpp expiry_plan.cpp
  LINK dunlin::walks_protocol dunlin::classes dunlin::lifecycle dunlin::vocabulary dunlin::planted dunlin::protocol)
dunlin_library(collector COLD GROUP collector
  SOURCES brake_notice.cpp collector.cpp deletion_resumer.cpp garbage_collector.cpp orphan_sweeper.cpp second_opinion.cpp expirer.cpp file_expiry.cpp
  LINK dunlin::bucket_walk dunlin::jobs dunlin::client dunlin::file_client dunlin::collector_plan dunlin::messages dunlin::observe fmt::fmt)
dunlin_library(carrier COLD GROUP collector SOURCES carrier.cpp carrier_rounds.cpp
  LINK dunlin::jobs dunlin::collector_plan dunlin::messages dunlin::observe fmt::fmt)
