dunlin_protocol(admin_api COLD)
