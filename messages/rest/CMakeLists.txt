dunlin_protocol(rest)
