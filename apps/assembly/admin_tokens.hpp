/// ADMIN TOKENS: those that count now (docs/decisions/0034): that of FOLDER/admin-token, and for a
/// while the one before it, which FOLDER/admin-token.former has with the time of its end. That file
/// also lists the hashes of the last tokens that were replaced.
#pragma once

#include "messages/vocabulary.hpp"
#include "runtime/topology/topology.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace dunlin::assembly {

std::string former_token_file(const topology::cluster& of);

/// The newest first; never none. Thread safe.
using token_source = std::function<std::vector<std::string>()>;
inline constexpr std::chrono::milliseconds token_read_interval{100};
/// Reads the files once in that interval at most. While there is no token in them, `first` or the
/// last that was stays.
token_source watch_tokens(const topology::cluster& of, std::string first);

/// `fresh` takes the place of the token, which counts for `overlap` more.
result<void> replace_token(const topology::cluster& of, const std::string& fresh,
                           std::chrono::seconds overlap);

std::string token_hash(const std::string& token);
/// Returns whether the folder's token is a successor of the token with this hash.
bool has_replaced_token(const topology::cluster& of, const std::string& hash);

}  // namespace dunlin::assembly
