add_subdirectory(guestbook)
dunlin_test(test_modules NODE SOURCES catalog_test.cpp modules_test.cpp registration.cpp settings_test.cpp LINK dunlin::guestbook dunlin::trials)
target_compile_definitions(test_modules PRIVATE DUNLIN_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
