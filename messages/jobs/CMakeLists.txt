dunlin_protocol(clock COLD)
dunlin_protocol(job_report COLD)
