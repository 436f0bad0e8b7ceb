list(APPEND with_cli11 kubernetes/commands.cpp)
list(APPEND without_cli11 kubernetes/api.cpp kubernetes/controller.cpp kubernetes/founding.cpp kubernetes/keys.cpp kubernetes/plan.cpp)
