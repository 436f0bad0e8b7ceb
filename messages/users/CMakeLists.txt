dunlin_protocol(user_names COLD)
