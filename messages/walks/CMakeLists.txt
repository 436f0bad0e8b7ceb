dunlin_protocol(walks)
