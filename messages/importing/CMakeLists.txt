dunlin_protocol(importing)
