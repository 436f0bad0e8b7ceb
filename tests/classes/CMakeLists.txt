dunlin_test(test_classes NODE GROUP placement SOURCES codec_test.cpp coding_test.cpp pins_test.cpp policy_test.cpp read_path_test.cpp recoding_test.cpp store_test.cpp
    outside_services_test.cpp
  LINK dunlin::trials dunlin::admin dunlin::outlets dunlin::console)
