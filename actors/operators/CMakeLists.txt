dunlin_library(operator_registrar COLD GROUP desks SOURCES registrar.cpp roster_copy.cpp LINK dunlin::jobs dunlin::operator_rules dunlin::crypto fmt::fmt)
