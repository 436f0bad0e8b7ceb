dunlin_protocol(audit)
