list(APPEND with_cli11 grow.cpp ready.cpp serve.cpp)
list(APPEND without_cli11 invitation.cpp serve_settings.cpp served_folder.cpp)
list(APPEND more_libraries dunlin::node_process)
