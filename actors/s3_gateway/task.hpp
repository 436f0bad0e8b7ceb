/// What lets a verb read as linear code on top of messages.
#pragma once

#include "runtime/task.hpp"

namespace dunlin::s3 {

using coro::async;
using coro::ready;
using coro::task;

}  // namespace dunlin::s3
