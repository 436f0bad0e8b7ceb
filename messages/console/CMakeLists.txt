dunlin_protocol(console COLD)
