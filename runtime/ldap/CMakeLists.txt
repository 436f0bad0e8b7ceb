dunlin_library(ldap LEAN COLD SOURCES connection.cpp directory.cpp LINK dunlin::topology fmt::fmt PRIVATE PkgConfig::LDAP)
