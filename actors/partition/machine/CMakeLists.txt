# Free of CAF and of any store's library: what every replica computes from the log.
dunlin_library(partition_machine
  SOURCES announcements.cpp bodies.cpp bucket_sums.cpp directory_sums.cpp clients.cpp comparing.cpp complete.cpp context.cpp garbage.cpp key_codec.cpp listing.cpp objects.cpp
    former_rows.cpp history.cpp undo_log.cpp moments.cpp revivals.cpp change_notes.cpp pieces.cpp range_giving.cpp ranges.cpp weighing.cpp page_run.cpp partition_machine.cpp policies.cpp releases.cpp replies.cpp root.cpp seals.cpp space_effects.cpp times.cpp uploads.cpp users.cpp tenants.cpp
    bucket_changes.cpp iam_changes.cpp object_changes.cpp quotas.cpp removals.cpp versions.cpp directory_copy.cpp directory_log.cpp succession.cpp world.cpp
    facts.cpp key_census.cpp plans.cpp catalog.cpp loans.cpp shares.cpp copies.cpp past_objects.cpp module_rows.cpp module_settings.cpp modules.cpp event_rows.cpp notifier.cpp
    observed_rows.cpp pair_rows.cpp pending_rows.cpp replication_watch.cpp
  LINK dunlin::replication_rules dunlin::event_rules dunlin::cluster_map dunlin::crc32c dunlin::vocabulary dunlin::planted dunlin::protocol dunlin::kms_records_protocol dunlin::sizes_protocol dunlin::usage_protocol ALONE policies.cpp)
