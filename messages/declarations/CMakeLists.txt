dunlin_protocol(declarations COLD)
