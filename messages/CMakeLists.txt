# No request of a client uses the cold ones. They come last, because a linker keeps the first copy of each template.
set(cold_protos backup discovery folder inspect layout node recovery region settings)
set(protos balance cache common direct link partition raft spool storage stored ${cold_protos})
set(staging ${CMAKE_CURRENT_BINARY_DIR}/staging)
foreach(name ${protos})
  list(APPEND proto_files ${CMAKE_CURRENT_SOURCE_DIR}/dunlin/v1/${name}.proto)
  list(APPEND generated ${CMAKE_CURRENT_BINARY_DIR}/dunlin/v1/${name}.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/dunlin/v1/${name}.pb.h)
list(APPEND staged ${staging}/dunlin/v1/${name}.pb.cc ${staging}/dunlin/v1/${name}.pb.h)
endforeach()
# protoc rewrites all of its outputs. Only those that differ are copied, so only their includers are compiled again.
add_custom_command(OUTPUT ${generated}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${staging} ${CMAKE_CURRENT_BINARY_DIR}/dunlin/v1
  COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${staging} ${proto_files}
  COMMAND ${CMAKE_COMMAND} -E copy_if_different ${staged} ${CMAKE_CURRENT_BINARY_DIR}/dunlin/v1
  DEPENDS ${proto_files} COMMENT "Generating Protobuf code" VERBATIM)

# Generated code, apart: without our warnings.
add_library(dunlin_protocol STATIC ${generated})
add_library(dunlin::protocol ALIAS dunlin_protocol)
set_target_properties(dunlin_protocol PROPERTIES DUNLIN_COLD FALSE UNITY_BUILD OFF)  # each has the same tables of its own
target_precompile_headers(dunlin_protocol PRIVATE ${PROJECT_SOURCE_DIR}/tools/cmake/extern_templates.hpp
  <google/protobuf/descriptor.h> <google/protobuf/generated_message_reflection.h>
  <google/protobuf/reflection_ops.h> <google/protobuf/wire_format.h>)
list(TRANSFORM cold_protos REPLACE ".+" ${CMAKE_CURRENT_BINARY_DIR}/dunlin/v1/\\0.pb.cc)
set_source_files_properties(${cold_protos} PROPERTIES COMPILE_OPTIONS "${DUNLIN_COLD_OPTIONS}")
target_compile_features(dunlin_protocol PUBLIC cxx_std_23)
target_compile_options(dunlin_protocol PRIVATE ${DUNLIN_SHAREABLE})
# Generated files include each other from the package's root; ours include them as messages/….
target_include_directories(dunlin_protocol SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR} ${PROJECT_BINARY_DIR})
target_link_libraries(dunlin_protocol PUBLIC protobuf::libprotobuf)

# What most files read, compiled once for all of them (tools/cmake/targets.cmake).
dunlin_headers(dunlin_headers)
dunlin_headers(dunlin_lean_headers LEAN)

dunlin_library(vocabulary LEAN GROUP base SOURCES page_id.cpp vocabulary.cpp bucket_hash.cpp run_set.cpp unfilled.cpp LINK Boost::headers PkgConfig::XXHASH)
dunlin_library(query_type GROUP messages SOURCES query_type.cpp LINK dunlin::protocol)
dunlin_library(cluster_map GROUP messages SOURCES cluster_map.cpp subject.cpp LINK dunlin::protocol dunlin::vocabulary)
dunlin_library(messages GROUP messages SOURCES error.cpp LINK dunlin::cluster_map dunlin::vocabulary dunlin::protocol caf::core)

add_subdirectory(admin_api)
add_subdirectory(audit)
add_subdirectory(files)
add_subdirectory(classes)
add_subdirectory(events)
add_subdirectory(replication)
add_subdirectory(importing)
add_subdirectory(console)
add_subdirectory(tenants)
add_subdirectory(kms)
add_subdirectory(declarations)
add_subdirectory(rest)
add_subdirectory(sealing)
add_subdirectory(secrets)
add_subdirectory(users)
add_subdirectory(jobs)
add_subdirectory(damage)
add_subdirectory(operators)
add_subdirectory(cluster_settings)
add_subdirectory(sizes)
add_subdirectory(backup_job)
add_subdirectory(walks)
