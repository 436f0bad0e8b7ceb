dunlin_library(file_module
  SOURCES attributes.cpp contents.cpp locks.cpp module.cpp names.cpp object_listing.cpp objects.cpp opens.cpp rows.cpp sessions.cpp states.cpp tree.cpp
    chain_steps.cpp execution.cpp graph.cpp lending.cpp piece.cpp reshaping.cpp row_source.cpp survey.cpp xattrs.cpp file_events.cpp moved_keys.cpp
    quota_limits.cpp quota_marks.cpp
    lock_index.cpp uploads.cpp
    cell_editor.cpp clones.cpp packs.cpp restoring.cpp
    epochs.cpp former_rows.cpp snapshots.cpp space_effects.cpp
    delegations.cpp
  LINK dunlin::lifecycle dunlin::partition_machine dunlin::file_client)
