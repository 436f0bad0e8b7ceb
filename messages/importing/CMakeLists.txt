dunlin_protocol(importing COLD)
