dunlin_protocol(operators COLD)
dunlin_library(operator_rules COLD SOURCES rules.cpp sign_outs.cpp LINK dunlin::vocabulary dunlin::protocol dunlin::operators_protocol fmt::fmt)
