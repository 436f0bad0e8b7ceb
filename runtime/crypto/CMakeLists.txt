dunlin_library(crypto LEAN GROUP crypto SOURCES hash.cpp random.cpp cluster_ca.cpp x509.cpp pem_files.cpp sha1.cpp shown_certificate.cpp cipher.cpp
    bundle_watch.cpp envelope.cpp renewal.cpp secret_sealer.cpp lane_digest.cpp lane_kernels.cpp
  LINK dunlin::planted dunlin::vocabulary OpenSSL::Crypto ALONE lane_kernels.cpp)
find_path(CRCUTIL_HEADERS crcutil/generic_crc.h REQUIRED)
include_directories(SYSTEM ${CRCUTIL_HEADERS})
dunlin_library(crc32 LEAN GROUP crypto SOURCES crc32.cpp crc64.cpp xxhash.cpp LINK dunlin_options Boost::headers PkgConfig::ISAL PkgConfig::XXHASH)
dunlin_library(minio_envelope LEAN SOURCES minio_envelope.cpp LINK OpenSSL::Crypto PkgConfig::ARGON2)
