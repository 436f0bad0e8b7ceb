foreach(folder assembly embedded testkit balance_model dunlin check)
  add_subdirectory(${folder})
endforeach()
