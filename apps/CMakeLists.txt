foreach(folder assembly backup testkit worlds scenario embedded balance_model dunlin check)
  add_subdirectory(${folder})
endforeach()
