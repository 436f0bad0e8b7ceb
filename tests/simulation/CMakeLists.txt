#Clients, balancers and access nodes, on virtual time.
dunlin_test(test_balance_simulation NODE GROUP clients SOURCES balance_test.cpp move_test.cpp LINK dunlin::trials)
