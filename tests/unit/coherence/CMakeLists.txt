dunlin_test(test_coherence_sampler GROUP cache_actors SOURCES coherence_sampler_test.cpp sampler_core_test.cpp staleness_figures_test.cpp
  LINK dunlin::coherence_sampler)
