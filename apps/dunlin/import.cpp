// dunlin import (docs/moving-in.md).
#include "apps/importing/import.hpp"
#include "apps/dunlin/load.hpp"

#include "apps/assembly/nodes_status.hpp"
#include "apps/assembly/spare_memory.hpp"
#include "apps/dunlin/account_client.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/poll.hpp"
#include "apps/importing/bucket_settings.hpp"
#include "messages/account.hpp"
#include "messages/importing/imported.hpp"
#include "runtime/policy/iso_time.hpp"
#include "runtime/policy/wildcard.hpp"
#include "runtime/s3_client/blocking_channel.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include <iostream>
#include <ranges>
#include <regex>
#include <sstream>

namespace dunlin::commands {

namespace {

constexpr std::size_t import_jobs_max = 256, replacement_bytes_max = 1U << 20U;

struct import_words {
  std::string source, tenant, iam_export, bucket_export, root_user, limit;
  std::vector<std::string> buckets, replacements, without, into, expiries;
  std::size_t jobs = 64;
  bool plan = false, last = false, compare = false, again = false, details = false,
       no_etag_check = false;
};

class root_account final : public importing::account {
public:
  explicit root_account(account_client client) : client_{std::move(client)} {}

  std::vector<fields> iam(const std::string& action_name, const fields& parameters,
                          const std::string& element) override {
    return or_obstacle([&] { return client_.iam(action_name, parameters, element); });
  }
  void put(const std::string& bucket, const std::string& setting,
           const std::string& document) override {
    or_obstacle([&] { client_.put_bucket(bucket, setting, document); });
  }
  void remove(const std::string& bucket, const std::string& setting) override {
    or_obstacle([&] { client_.delete_setting(bucket, setting); });
  }

private:
  template <class Call>
  static std::invoke_result_t<Call> or_obstacle(Call call) {
    try {
      return call();
    } catch (const std::runtime_error& why) {
      throw importing::obstacle{why.what()};
    }
  }

  account_client client_;
};

std::string mistake_in_source(std::string& url) {
  static const std::regex pattern{R"(https?://[\w.:\[\]-]{1,255})"};
  if (url.ends_with('/')) url.pop_back();
  return url.size() < 300 && std::regex_match(url, pattern)
             ? ""
             : "write the store's URL without a bucket, as https://HOST or http://HOST:PORT";
}

std::string mistake_in_replacement(const std::string& word) {
  return word.find('=') == word.npos ? "write NAME=FILE, as policy/readers=readers.json" : "";
}

std::string account_of_tenant(importing::destination& cluster, const std::string& tenant) {
  if (tenant.empty() || tenant == "default" || tenant == accounts::default_id)
    return std::string(accounts::default_id);
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(accounts::row_of(tenant));
  const auto found = cluster.ask(backup::to_partition(0), query).user().tenant();
  if (found.account().empty() || found.state() == v1::Tenant::DELETED)
    throw std::runtime_error{
        fmt::format("there is no tenant {:?}: see dunlin tenant list", tenant)};
  return found.account();
}

/// Takes "KEY=TIME". The key "*" stands for all whose expiry is still unknown.
void set_expiry(importing::minio_identities& in, const std::string& given) {
  const auto key = given.substr(0, given.rfind('=')), text = given.substr(given.rfind('=') + 1);
  const auto time = text == "never" ? 0 : policy::parse_iso_time(text);
  if (!time || (key != "*" && !in.service_accounts.contains(key)))
    throw std::runtime_error{
        fmt::format("--key-expiry {}: write a service account of the export, =, and a time such as "
                    "2030-01-31T12:00:00Z or never",
                    given)};
  for (auto& [id, one] : in.service_accounts)
    if (id == key || (key == "*" && !one.expires_ms)) one.expires_ms = time;
}

/// Reads the targets as the cluster has them now, which its file may not show.
std::function<bool(const std::string&, const std::string&)> targets_of(const order_client& client,
                                                                       const std::string& account) {
  admin_api::NodesStatus status;
  if (const auto why =
          ask_any(client.of, {.target = "/nodes", .bearer_token = client.token}, status);
      !why.empty())
    throw std::runtime_error{why};
  return [settings = assembly::keys_of(status.settings()), account](const std::string& target,
                                                                    const std::string& bucket) {
    const auto found = settings.find("target." + target);
    const auto allows = [&](const std::string& list, const std::string& name) {
      std::smatch patterns;
      if (!std::regex_search(found->second, patterns, std::regex(", " + list + R"( \[(.*?)\])")))
        return name == accounts::default_id;
      std::istringstream each(patterns[1]);
      return std::ranges::any_of(
          std::views::istream<std::string>(each),
          [&](const std::string& one) { return policy::wildcard(one).matches(name); });
    };
    return found != settings.end() && allows("buckets", bucket) && allows("accounts", account);
  };
}

importing::import_wish wish_in(const import_words& words) {
  using importing::pass_kind;
  importing::import_wish wish;
  wish.pass.kind = words.plan      ? pass_kind::plan
                   : words.compare ? pass_kind::compare_all
                   : words.last    ? pass_kind::last
                                   : pass_kind::copy;
  wish.pass.copying.bytes_per_second = topology::parse_size(words.limit).value_or(0);
  wish.pass.copying.checks_etags = !words.no_etag_check;
  // A scheduled job stays quiet unless it sets DUNLIN_PROGRESS.
  if (::isatty(STDERR_FILENO) != 0 || std::getenv("DUNLIN_PROGRESS") != nullptr)
    wish.pass.show_progress = [](const std::string& line) { std::cerr << line + "\n"; };
  wish.buckets = words.buckets;
  wish.without = {words.without.begin(), words.without.end()};
  wish.into = {words.into.begin(), words.into.end()};
  wish.again = words.again;
  wish.pass.carries_details = words.details;
  if (!words.iam_export.empty())
    wish.identities = importing::read_iam_export(topology::with_home(".", words.iam_export));
  for (const auto& given : words.expiries)
    set_expiry(wish.identities.value(), given);
  if (!words.bucket_export.empty())
    wish.quotas = importing::read_bucket_export(topology::with_home(".", words.bucket_export));
  for (const auto& word : words.replacements) {
    const auto file = topology::with_home(".", word.substr(word.rfind('=') + 1));
    const auto text = plain_text::read_file(file, replacement_bytes_max);
    if (!text) throw std::runtime_error{"cannot read a policy from " + file};
    wish.replaced_policies[word.substr(0, word.rfind('='))] = *text;
  }
  return wish;
}

boost::json::object describe_import(const importing::report& report) {
  boost::json::array buckets;
  for (const auto& [name, all] : report.buckets())
    buckets.push_back({{"name", name},
                       {"keys", all.keys},
                       {"versions", all.versions},
                       {"delete_markers", all.markers},
                       {"bytes", all.bytes},
                       {"copied", all.copied},
                       {"copied_bytes", all.copied_bytes},
                       {"updated", all.updated},
                       {"deleted", all.deleted}});
  return {{"buckets", std::move(buckets)},
          {"left_out", report.left_out()},
          {"different", report.differences()},
          {"findings", boost::json::value_from(report.findings())}};
}

int import_store(const import_words& words, const order_client& client,
                 boost::json::object& document) {
  assembly::limit_thread_caches(4U << 20U);  // its many threads mostly wait
  s3_client::blocking_channel channel(environment("AWS_CA_BUNDLE"));
  const importing::source_store source{
      channel,
      words.source,
      {environment("AWS_ACCESS_KEY_ID"), environment("AWS_SECRET_ACCESS_KEY"),
       environment("AWS_REGION", environment("AWS_DEFAULT_REGION", "us-east-1")), "s3"},
      environment("AWS_SESSION_TOKEN")};
  if (source.keys.access_key.empty() || source.keys.secret_key.empty())
    return complain("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the keys for " +
                    source.url);
  auto wish = wish_in(words);
  const auto reached = reach(client.of, client.token, words.jobs);
  importing::destination cluster(*reached.surroundings);
  wish.account = account_of_tenant(cluster, words.tenant);
  wish.may_notify = targets_of(client, wish.account);
  wish.region = client.of.options.region;
  wish.root_user = words.root_user.empty() ? source.keys.access_key : words.root_user;
  wish.pass.copying.small_bytes = client.of.options.small_bytes;
  root_account root({client, words.tenant});
  importing::report said([](const std::string& line) { std::cout << line << std::endl; });
  const auto has_copied = importing::run_import(wish, source, cluster, root, said);
  document = describe_import(said);
  if (said.left_out() + said.differences() > 0)
    return complain(fmt::format("{} left out, {} different; the lines above name them",
                                said.left_out(), said.differences()));
  if (words.plan)
    std::cout << "nothing was changed; run the command without --plan to copy\n";
  else if (words.compare || (words.last && words.details))
    std::cout << "nothing differs\n";
  else if (words.last)
    std::cout << "nothing differs in the listings; after the switch, compare tags and locks with "
                 "--details\n";
  else if (!has_copied)
    std::cout << "the import has ended\n";
  else
    std::cout << "the pass is done; repeat it, or stop the source's writers and add --last\n";
  return done;
}

}  // namespace

void add_import(CLI::App& app, action& chosen) {
  auto& command = *app.add_subcommand(
      "import", "Copy buckets and users from MinIO or another S3 store (docs/moving-in.md).");
  const auto words = std::make_shared<import_words>();
  const auto file = file_argument(command);
  command
      .add_option("SOURCE", words->source,
                  "the store's URL; AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY give its keys")
      ->required()
      ->transform(CLI::Validator(mistake_in_source, ""));
  command.add_flag("--plan", words->plan, "show what an import would do, and change nothing");
  command
      .add_flag("--last", words->last,
                "also carry deletions and the remaining settings, and compare both sides")
      ->excludes("--plan");
  command.add_flag("--compare", words->compare, "only compare both sides")
      ->excludes("--plan", "--last");
  command
      .add_flag(
          "--details", words->details,
          "also carry changed tags, locks and metadata, with a request for each version; after "
          "the last pass, only compare them")
      ->excludes("--plan", "--compare");
  const auto text = [&](const char* name, auto& into, const char* help) {
    return command.add_option(name, into, help)->check(mistake_if_empty)->allow_extra_args(false);
  };
  text("--bucket", words->buckets, "only this bucket; it may be repeated");
  text("--iam-export", words->iam_export, "the zip file of `mc admin cluster iam export`");
  text("--bucket-export", words->bucket_export,
       "the zip file of `mc admin cluster bucket export`, which has the quotas");
  text("--root-user", words->root_user,
       "the name of MinIO's root user, if it is not AWS_ACCESS_KEY_ID");
  text("--replace-policy", words->replacements,
       "NAME=FILE: use this document instead of translating the policy that --plan calls NAME")
      ->check(mistake_in_replacement);
  text("--key-expiry", words->expiries,
       "KEY=TIME or KEY=never: when a service account expires; the key * stands for all others "
       "whose expiry the export lacks")
      ->needs("--iam-export");
  text("--into", words->into,
       "import into this bucket although the cluster has objects or a policy in it");
  text("--without", words->without, "leave out this setting of buckets; it may be repeated")
      ->check(CLI::IsMember(importing::optional_settings()));
  text("--tenant", words->tenant, "import into this tenant's account (docs/tenants.md)");
  text("--limit", words->limit, "read at most this much in a second, such as 50MiB")
      ->check([](const std::string& word) {
        return topology::parse_size(word).value_or(0) > 0 ? "" : "write a size such as 50MiB";
      });
  command.add_option("--jobs", words->jobs, "keys that are copied at the same time")
      ->capture_default_str()
      ->check(CLI::Range(std::size_t{1}, import_jobs_max));
  command.add_flag("--no-etag-check", words->no_etag_check,
                   "do not check the bytes against the source's ETags");
  command.add_flag("--again", words->again,
                   "also write to buckets whose import has ended, or came from another URL");
  const auto run = with_json_flag(command, [=](boost::json::object& document) {
    return import_store(*words, open_client(*file), document);
  });
  on_command(command, chosen, run);
}

}  // namespace dunlin::commands
