/// What every path of the admin listener is answered with. Internal to apps/admin.
#pragma once

#include "runtime/http/exchange.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace dunlin::assembly {

inline constexpr std::size_t admin_body_bytes_max = 64u << 10;
/// A route waits this long for an actor that answers from its own memory.
inline constexpr std::chrono::seconds admin_answer_timeout{5};
inline constexpr auto only_reads =
    "this token only reads; the call needs FOLDER/admin-token, or a personal token that may change";

void respond(const http::exchange_ptr& to, int status, const std::string& type, std::string body);
void respond_json(const http::exchange_ptr& to, const std::string& body);

/// {"error": message}
void refuse(const http::exchange_ptr& to, int status, const std::string& message);

/// All of the request's body, once it is there; one that is too large or broken is refused here.
/// On a thread of the entry.
void read_body(const http::exchange_ptr& from, std::function<void(std::string)> done,
               std::size_t bytes_max = admin_body_bytes_max);

}  // namespace dunlin::assembly
