dunlin_protocol(kms_orders COLD)
dunlin_protocol(kms_records)
