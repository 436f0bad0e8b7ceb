// dunlin bucket: file buckets, their exports and their clients.
#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/card.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/poll.hpp"
#include "messages/files/exports.pb.h"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>
#include <thread>

namespace dunlin::commands {

namespace {

using files::BucketOrder;
using files::BucketReport;

/// A new cluster agrees on its release within a few seconds.
constexpr int bucket_attempts_max = 40;
constexpr std::chrono::milliseconds bucket_retry_pause{250};

struct bucket_words {
  std::shared_ptr<std::string> file;
  BucketOrder::Action action{};
  std::string bucket;
  std::vector<std::string> clients;
  std::vector<std::uint32_t> stripes;
  bool files = false, closed = false, read_only = false, trust_root = false, as_json = false;

  BucketOrder order() const {
    BucketOrder made;
    made.set_action(action);
    made.set_bucket(bucket);
    if (!files) return made;
    made.set_default_clients(clients.empty() && !closed);
    made.mutable_files()->mutable_clients()->Add(clients.begin(), clients.end());
    made.mutable_files()->mutable_stripe_mib()->Add(stripes.begin(), stripes.end());
    made.mutable_files()->set_read_only(read_only);
    made.mutable_files()->set_trust_root(trust_root);
    return made;
  }
};

BucketReport give_bucket_order(const topology::cluster& of, const std::string& token,
                               const BucketOrder& order) {
  http::call call;
  call.method = "POST";
  call.target = "/v1/buckets";
  call.bearer_token = token;
  call.timeout = std::chrono::minutes(1);
  call.body = boost::json::serialize(assembly::to_object(order));
  for (int attempt = 1;; ++attempt) {
    BucketReport report;
    if (auto error = ask_any(of, call, report); !error.empty()) report.set_refusal(error);
    if (!report.for_now() || attempt == bucket_attempts_max) return report;
    std::this_thread::sleep_for(bucket_retry_pause);
  }
}

std::string export_text(const BucketReport::Bucket& bucket) {
  const auto& set = bucket.files();
  if (!bucket.has_files()) return "object bucket";
  if (set.restoring()) return "closed until its restore is finished";
  if (set.clients().empty()) return "closed to NFS; open it with `dunlin bucket export`";
  return fmt::format("{} for {}, root {}", set.read_only() ? "read-only" : "read-write",
                     fmt::join(set.clients(), ", "), set.trust_root() ? "trusted" : "squashed");
}

void show_bucket_report(const topology::cluster& of, const bucket_words& words,
                        const BucketReport& report) {
  for (const auto& one : report.buckets()) {
    std::cout << fmt::format("{}: {}\n", one.name(), export_text(one));
    if (!words.files || one.files().clients().empty()) continue;
    const auto mount = mount_command(of, one.name());
    std::cout << (mount.empty() ? "no node has an `nfs` address yet (docs/files.md)" : mount)
              << "\n";
  }
  for (const auto& one : report.clients())
    std::cout << fmt::format("{} {} from {}, served by [{}], adoptions: {}\n", one.id(),
                             one.owner(), one.address(), fmt::join(one.nodes(), ", "),
                             one.adoptions());
  for (const auto& one : report.locks())
    std::cout << fmt::format("inode {}, bytes {} to {}: {} lock of client {}\n", one.inode(),
                             one.first(), one.last(), one.exclusive() ? "write" : "read",
                             one.client());
  if (words.action == BucketOrder::LIST && report.buckets().empty())
    std::cout << "no file buckets\n";
  if (words.action == BucketOrder::SESSIONS && report.clients().empty())
    std::cout << "no NFS clients\n";
  if (words.action == BucketOrder::LOCKS && report.locks().empty()) std::cout << "no locks\n";
}

int run_bucket(const bucket_words& words) {
  const auto cluster = load(*words.file);
  if (!cluster) return called_wrongly;
  const auto token = load_token(*cluster, *words.file);
  if (!token) return failed;
  auto order = words.order();
  BucketReport all;
  do {
    all.MergeFrom(give_bucket_order(*cluster, *token, order));
    if (!all.refusal().empty()) return complain(all.refusal());
    order.set_after(all.next());
    all.clear_next();
  } while (!order.after().empty());
  if (words.as_json)
    std::cout << boost::json::serialize(assembly::to_object(all)) << "\n";
  else
    show_bucket_report(*cluster, words, all);
  return done;
}

void take_export_words(CLI::App& command, bucket_words& words) {
  const auto creates = words.action == BucketOrder::CREATE;
  words.files = !creates;
  command.add_option("BUCKET", words.bucket, "its name")->required();
  auto* files =
      creates ? command.add_flag("--files", words.files, "create a file bucket") : nullptr;
  auto& who = *command.add_option_group("Clients");
  who.require_option(creates ? 0 : 1, 1);
  const auto* const about_clients =
      creates ? "networks that may mount it, such as 10.0.0.0/24,::1 (default: nfs.clients)"
              : "networks that may mount it, such as 10.0.0.0/24,::1";
  for (auto* option :
       {who.add_option("--clients", words.clients, about_clients)
            ->delimiter(',')
            ->allow_extra_args(false),
        who.add_flag("--closed", words.closed, "let no client mount it"),
        command.add_flag("--read-only", words.read_only, "refuse changes through NFS"),
        command.add_flag("--no-root-squash", words.trust_root,
                         "let a client's root user act as root"),
        command.add_option("--stripes", words.stripes, "stripe sizes in MiB, such as 1,4,16,64")
            ->delimiter(',')
            ->allow_extra_args(false)})
    if (files) option->needs(files);
}

}  // namespace

void add_bucket(CLI::App& app, action& chosen) {
  auto& parent = *app.add_subcommand("bucket", "Create and export file buckets (docs/files.md).");
  parent.require_subcommand(1);
  const auto add = [&](const char* name, BucketOrder::Action what, const char* about) {
    auto& command = *parent.add_subcommand(name, about);
    const auto words = std::make_shared<bucket_words>();
    words->action = what;
    words->file = file_argument(command);
    if (what == BucketOrder::CREATE || what == BucketOrder::EXPORT)
      take_export_words(command, *words);
    if (what == BucketOrder::LOCKS)
      command.add_option("BUCKET", words->bucket, "its name")->required();
    command.add_flag("--json", words->as_json, "print one JSON object");
    command.callback([&chosen, words] { chosen = [words] { return run_bucket(*words); }; });
  };
  add("create", BucketOrder::CREATE, "Create a bucket. With --files, NFS clients can mount it.");
  add("export", BucketOrder::EXPORT, "Replace the rules for a file bucket's NFS clients.");
  add("list", BucketOrder::LIST, "List the file buckets and their exports.");
  add("sessions", BucketOrder::SESSIONS, "List the NFS clients and the nodes that serve them.");
  add("locks", BucketOrder::LOCKS, "List the byte-range locks in a file bucket.");
}

}  // namespace dunlin::commands
