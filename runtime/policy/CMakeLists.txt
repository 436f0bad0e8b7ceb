dunlin_library(policy LEAN
  SOURCES arn.cpp document.cpp document_shelf.cpp read_document.cpp wildcard.cpp
    condition.cpp condition_keys.cpp folding.cpp former_names.cpp grant.cpp iso_time.cpp network.cpp translation.cpp variables.cpp vocabulary.cpp
  LINK dunlin::vocabulary dunlin::planted fmt::fmt ALONE translation.cpp)
# No header shows JSON.
target_link_libraries(dunlin_policy PRIVATE Boost::json PkgConfig::UTF8PROC PkgConfig::XXHASH)
dunlin_library(policy_facts SOURCES facts.cpp LINK dunlin::policy dunlin::protocol dunlin::crypto)
