dunlin_library(kerberos LEAN COLD SOURCES context.cpp)
target_link_libraries(dunlin_kerberos PRIVATE PkgConfig::GSSAPI)
