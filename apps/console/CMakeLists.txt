dunlin_library(console_tickets LEAN COLD GROUP console SOURCES tickets.cpp LINK dunlin::crypto fmt::fmt)

# npm fetches the libraries of the lock file into the build folder, and the pages become one source file.
set(web ${CMAKE_CURRENT_SOURCE_DIR}/web)
file(GLOB web_files web/*.* web/pages/* web/parts/*)
# A new file changes its folder. A glob with CONFIGURE_DEPENDS would break `ninja -n` in projects that fetch Dunlin.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${web} ${web}/pages ${web}/parts)
add_custom_command(OUTPUT installed DEPENDS ${web}/package.json ${web}/package-lock.json VERBATIM
  COMMAND ${CMAKE_COMMAND} -E copy ${web}/package.json ${web}/package-lock.json .
  COMMAND npm ci --omit=dev --ignore-scripts --no-audit --no-fund --no-update-notifier --prefer-offline --loglevel=error
  COMMAND ${CMAKE_COMMAND} -E touch installed)
add_custom_command(OUTPUT assets.cpp DEPENDS installed ${web_files} VERBATIM COMMAND node ${web}/build.mjs)
dunlin_library(console_assets LEAN COLD SOURCES ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp)

dunlin_library(console NODE COLD GROUP console SOURCES browser.cpp company_sign_in.cpp console.cpp lab.cpp overview.cpp pass.cpp relay.cpp reporter.cpp sign_in.cpp
  LINK dunlin::s3_gateway dunlin::jobs dunlin::admin dunlin::cluster_view dunlin::console_assets dunlin::console_protocol dunlin::console_tickets dunlin::scenario)
