dunlin_test(test_balance_trace LEAN GROUP balance SOURCES trace_test.cpp figures_test.cpp
  LINK dunlin::balance_trace dunlin::balance_figures)
