add_subdirectory(guestbook)
dunlin_test(test_modules NODE SOURCES catalog_test.cpp modules_test.cpp registration.cpp settings_test.cpp LINK dunlin::guestbook dunlin::trials)
