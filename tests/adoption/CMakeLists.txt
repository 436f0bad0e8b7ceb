file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
dunlin_test(test_adoption NODE SOURCES ${sources} LINK dunlin::trials dunlin::admin dunlin::outlets dunlin::console dunlin::importing ALONE ${sources})
