dunlin_protocol(damage COLD)
