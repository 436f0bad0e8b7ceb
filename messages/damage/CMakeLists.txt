dunlin_protocol(damage)
