dunlin_protocol(walks COLD)
