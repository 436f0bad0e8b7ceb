/// THREAD NAME: what `top -H` and debuggers call a thread. Linux keeps 15 characters.
#pragma once

#include <pthread.h>

#include <string>

namespace dunlin {

inline void name_this_thread(const std::string& name) {
  ::pthread_setname_np(::pthread_self(), name.substr(0, 15).c_str());
}

/// Must be called in a turn of the actor. It does nothing unless the actor has a thread of its own.
template <class Actor>
void name_own_thread(const Actor* self, const std::string& name) {
  if (self->getf(Actor::is_detached_flag)) name_this_thread(name);
}

}  // namespace dunlin
