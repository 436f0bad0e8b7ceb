/// INPUT THREADS: threads that wait for input, and run the actors which it makes runnable
/// (docs/decisions/0014).
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

namespace dunlin::scheduling {

/// At most `count` threads at a time call `handle_one`, until it returns false although it may
/// wait. One more thread is a spare, which replaces a thread whose turn takes long or blocks. While
/// there is no spare, all turns go to the workers, so a hanging disk never stops the input.
std::vector<std::thread> start_input_threads(int count, const std::string& name,
                                             std::function<bool(bool may_wait)> handle_one);

}  // namespace dunlin::scheduling
