# Free of CAF. Stands on what the S3 gateway has of requests: signature, XML, coroutines, decisions;
# the gateway's request actor runs it.
dunlin_library(management COLD
  SOURCES key_use.cpp recording.cpp answer.cpp call.cpp iam_error.cpp keys.cpp limited_keys.cpp manage.cpp policies.cpp update_user.cpp user_policies.cpp users.cpp
    actions.cpp aws_policies.cpp groups.cpp particulars.cpp policy_versions.cpp providers.cpp roles.cpp sessions.cpp session_contents.cpp
    minio/admin_api.cpp minio/admin_call.cpp minio/cluster.cpp minio/policies.cpp minio/service_accounts.cpp minio/users.cpp
  LINK dunlin::user_names_protocol dunlin::s3_core dunlin::identity Boost::json dunlin::minio_envelope)
