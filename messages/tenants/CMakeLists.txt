dunlin_protocol(usage)
dunlin_protocol(tenant_orders)
dunlin_protocol(account_orders)
