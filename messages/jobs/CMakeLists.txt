dunlin_protocol(job_report)
