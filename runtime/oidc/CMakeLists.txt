dunlin_library(oidc LEAN COLD SOURCES key_source.cpp token.cpp verifier.cpp LINK dunlin::topology dunlin::observe Boost::json PRIVATE CURL::libcurl PkgConfig::CJOSE)
