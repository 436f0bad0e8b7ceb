dunlin_test(test_crypto LEAN GROUP stores SOURCES hash_test.cpp lane_digest_test.cpp random_test.cpp cluster_ca_test.cpp pem_files_test.cpp shown_certificate_test.cpp cipher_test.cpp renewal_test.cpp LINK dunlin::crypto)
dunlin_test(test_crc32 LEAN GROUP disks SOURCES crc32_test.cpp LINK dunlin::crc32)
