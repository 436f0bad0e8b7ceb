dunlin_library(crypto LEAN SOURCES hash.cpp random.cpp cluster_ca.cpp x509.cpp pem_files.cpp sha1.cpp shown_certificate.cpp cipher.cpp
    bundle_watch.cpp envelope.cpp renewal.cpp
  LINK dunlin::planted dunlin::vocabulary OpenSSL::Crypto)
find_path(CRCUTIL_HEADERS crcutil/generic_crc.h REQUIRED)
dunlin_library(crc32 LEAN SOURCES crc32.cpp crc64.cpp xxhash.cpp LINK dunlin_options Boost::headers PkgConfig::ISAL PkgConfig::XXHASH)
target_include_directories(dunlin_crc32 SYSTEM PRIVATE ${CRCUTIL_HEADERS})
