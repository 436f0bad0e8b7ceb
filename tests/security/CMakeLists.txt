dunlin_test(test_security NODE SOURCES console_keys_test.cpp proxies_test.cpp
    audit_delivery_test.cpp audit_test.cpp encrypted_file_copies_test.cpp encrypted_files_test.cpp
    federation_test.cpp kms_test.cpp operator_rules_test.cpp operators_test.cpp sealing_test.cpp sign_in_test.cpp
    limited_keys_test.cpp live_settings_test.cpp rights_paths_test.cpp rights_test.cpp update_user_test.cpp
  LINK dunlin::trials dunlin::admin dunlin::outlets dunlin::console)
