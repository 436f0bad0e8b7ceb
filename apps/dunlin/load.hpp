/// What nearly every subcommand starts with: its FILE.
#pragma once

#include "apps/dunlin/commands.hpp"

#include <memory>
#include <optional>
#include <string_view>

namespace dunlin::commands {

/// Adds FILE as the first argument. Users may leave it out (file_word.hpp).
std::shared_ptr<std::string> file_argument(CLI::App& subcommand);

inline bool is_url(std::string_view file) {
  return file.starts_with("http://") || file.starts_with("https://");
}

/// Reads a time, or a duration that is counted back from now, with or without "ago". An empty text
/// gives 0.
std::optional<std::int64_t> past_time(std::string text);

/// Throws reported_failure if FILE is a URL.
void expect_file(const std::string& file);

/// The cluster, its file's path made absolute; or none, with every mistake told on stderr.
std::optional<topology::cluster> load(const std::string& file);

/// Whether the file says what the nodes whose folders are on this machine were founded with (or one
/// of them); what it says otherwise is told.
bool fits_data(const topology::cluster& of, const node_id& only = {});

/// `--node NAME`: one node of all.
std::shared_ptr<std::string> node_option(CLI::App& subcommand);

/// The same cluster with that node alone, or all of it if `name` is empty; none, with the reason
/// told on stderr, if there is no such node.
std::optional<topology::cluster> narrowed(topology::cluster of, const std::string& name);

/// DUNLIN_TOKEN, else the admin token of a cluster that was up once; or none, with the reason told
/// on stderr.
std::optional<std::string> load_token(const topology::cluster& of, const std::string& file);
/// Complains about a personal token, from which no other token can be derived.
bool expect_shared_token(const std::string& token);

/// "dunlin: …" on stderr; returns `failed`.
int complain(std::string_view sentence);

/// Shows what will happen, and lets the user type the cluster's name. Throws reported_failure if
/// another line comes, or none.
void expect_confirmation(const topology::cluster& of, std::string_view consequence);
/// The same for any question and name.
void expect_typed(std::string_view question, std::string_view name);

/// The certificate of a node is made before the others let it in. False, with the reason told.
bool make_bundles(const topology::cluster& of);

}  // namespace dunlin::commands
