dunlin_library(scrub COLD GROUP key_managers SOURCES bucket_scrub.cpp damage_orders.cpp file_paths.cpp loss_finder.cpp loss_watch.cpp scrub_manager.cpp
    scrub_schedule.cpp span_check.cpp scrub_calls.cpp
  LINK dunlin::jobs dunlin::classes dunlin::damage_protocol dunlin::client dunlin::file_client dunlin::crypto)
