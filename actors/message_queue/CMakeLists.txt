dunlin_library(queue_core LEAN GROUP queue
  SOURCES batch_ring.cpp batch_writer.cpp news_board.cpp pending_batch.cpp queue_core.cpp queue_core_news.cpp
    queue_core_subscriptions.cpp spool_log.cpp subscriber_cursor.cpp type_set.cpp
  LINK dunlin::vocabulary)
dunlin_library(queue_wire GROUP queue SOURCES queue_wire.cpp LINK dunlin::queue_core dunlin::protocol)
dunlin_library(message_queue GROUP queue SOURCES message_queue.cpp queue_spool.cpp queue_status.cpp
  LINK dunlin::queue_wire dunlin::rest_protocol dunlin::messages dunlin::observe dunlin::disk)
