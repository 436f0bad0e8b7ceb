dunlin_protocol(console)
