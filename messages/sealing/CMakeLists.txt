dunlin_protocol(sealing)
