dunlin_library(kerberos LEAN COLD SOURCES context.cpp PRIVATE PkgConfig::GSSAPI)
