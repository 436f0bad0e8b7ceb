dunlin_library(sampler_core LEAN GROUP cache_cores SOURCES sampler_core.cpp staleness_figures.cpp LINK dunlin::vocabulary dunlin::planted)
dunlin_library(coherence_sampler SOURCES coherence_sampler.cpp
  LINK dunlin::sampler_core dunlin::messages dunlin::observe)
