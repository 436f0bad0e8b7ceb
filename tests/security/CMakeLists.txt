file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
dunlin_test(test_security NODE SOURCES ${sources} LINK dunlin::trials dunlin::admin dunlin::outlets dunlin::console ALONE ${sources})
