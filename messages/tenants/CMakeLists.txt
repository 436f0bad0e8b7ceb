dunlin_protocol(usage)
dunlin_protocol(tenant_orders)
