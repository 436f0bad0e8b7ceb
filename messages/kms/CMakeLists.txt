dunlin_protocol(kms_orders)
