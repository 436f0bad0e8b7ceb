# One target a folder; each may use messages/ and its one outside library.
foreach(folder observe crypto sockets disk storage extents faults links proxy_header http balance proxy topology policy oidc ldap identity kerberos unix_users lifecycle tickets scheduling client jobs root_calls tenancy coding s3_client bucket_cache kms outlets audit rpc files walks nfs simulation)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
