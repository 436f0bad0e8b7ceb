dunlin_protocol(sizes COLD)
