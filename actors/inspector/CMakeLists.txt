# Apart, since the admin plane and the shell ask it too.
dunlin_library(inspection_rights COLD GROUP agents SOURCES bytes_fields.cpp rights.cpp LINK dunlin::vocabulary dunlin::protocol)
dunlin_library(inspector COLD GROUP agents SOURCES actor_status.cpp directory.cpp inspector.cpp mail_words.cpp summary.cpp watch_board.cpp
  LINK dunlin::inspection_rights dunlin::messages dunlin::observe dunlin::scheduling dunlin::topology fmt::fmt)
