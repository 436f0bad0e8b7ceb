# One folder a role; roles meet in messages/ only.
foreach(folder audit partition partition_router storage_node collector coordinator s3_gateway management access_node admission balancer node_manager message_queue cache_update watch near_cache coherence balance_source inspector discovery region replication operators cluster_settings metadata_proxy placement backup_gateway backup_scheduler keys nfs_gateway file_manager store_link class_manager scrub events declarations tenant_manager size_manager walk_manager)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
