dunlin_protocol(clock)
dunlin_protocol(job_report)
