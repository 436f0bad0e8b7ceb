# LEAN gives it -O1: its simulation of the grid is too slow without optimisation.
dunlin_test(test_cache_update LEAN GROUP caches SOURCES grid_figures_test.cpp grid_leader.cpp grid_queue.cpp grid_subscriber.cpp grid_test.cpp grid_world.cpp subscription_core_test.cpp
  LINK dunlin::subscription_wire dunlin::queue_wire dunlin::crypto)

dunlin_test(test_cache_subscriber GROUP cache_actors SOURCES cache_subscriber_test.cpp LINK dunlin::cache_subscriber dunlin::near_cache dunlin::crypto)
