dunlin_protocol(operators)
dunlin_library(operator_rules COLD SOURCES rules.cpp LINK dunlin::operators_protocol fmt::fmt)
