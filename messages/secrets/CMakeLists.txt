dunlin_protocol(secrets COLD)
