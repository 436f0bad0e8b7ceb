# One folder a role; roles meet in messages/ only.
foreach(folder audit partition partition_router storage_node collector coordinator s3_gateway management access_node admission balancer node_manager message_queue cache_update watch_desk near_cache lease_holder coherence balance_source inspector discovery region replication page_door operators metadata_proxy steward warden porter key_manager recovery nfs_gateway file_manager store_link class_manager scrub sealing_manager events tenant_manager size_manager)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
