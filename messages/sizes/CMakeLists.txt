dunlin_protocol(sizes)
