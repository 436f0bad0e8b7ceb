dunlin_library(outlets LEAN SOURCES amqp.cpp curl_handle.cpp guard.cpp kafka.cpp mqtt.cpp stomp.cpp webhook.cpp workers.cpp
  LINK dunlin::crypto dunlin::policy dunlin::topology fmt::fmt)
target_link_libraries(dunlin_outlets PRIVATE CURL::libcurl PkgConfig::BROKERS)
