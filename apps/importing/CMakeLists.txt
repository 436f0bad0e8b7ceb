dunlin_library(importing COLD
  SOURCES bucket_pass.cpp bucket_settings.cpp destination.cpp identities.cpp identity_plan.cpp import.cpp key_plan.cpp minio_export.cpp
    policy_review.cpp source.cpp source_listing.cpp transfer.cpp
  LINK dunlin::backup dunlin::cluster_view dunlin::crc32c dunlin::importing_protocol dunlin::s3_client dunlin::s3_core Boost::json PkgConfig::ZIP
    pugixml::pugixml fmt::fmt)
