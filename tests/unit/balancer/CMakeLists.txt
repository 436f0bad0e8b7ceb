dunlin_test(test_balancer_core LEAN GROUP balance SOURCES selection_test.cpp balancer_core_test.cpp
  balancer_core_moves_test.cpp balancer_model_test.cpp failure_window_test.cpp
  LINK dunlin::balancer_core dunlin::crypto)
dunlin_test(test_balancer GROUP admission SOURCES balancer_test.cpp
  LINK dunlin::balancer dunlin::crypto dunlin::sim_network)
