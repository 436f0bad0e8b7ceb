// `dunlin renew keys`: the root user's access key, by the calls of IAM that any client could make.
// `dunlin renew send` is here because it tests that key before it sends it.
#include "apps/assembly/admin_tokens.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/dunlin/card.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/secret_sender.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/s3_client/transport.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>
#include <pugixml.hpp>

#include <cstdlib>
#include <iostream>
#include <thread>

namespace dunlin::commands {

namespace {

struct keys_wish {
  std::string endpoint;
  bool keep_former = false;
};

class iam_line {
public:
  iam_line(const topology::cluster& of, const std::string& endpoint)
      : region_{of.options.region},
        web_{{.ca_file = environment("AWS_CA_BUNDLE"), .direct = true}} {
    for (const auto& node : of.nodes)
      for (auto url : {s3_url(of, node), balancer_url(of, node)})
        if (!url.empty()) urls_.push_back(std::move(url));
    if (!endpoint.empty()) urls_ = {endpoint};
  }

  /// At the first endpoint that answers.
  std::string call(const assembly::credentials& as, const std::string& action) {
    const http::signer keys{as.access_key, as.secret_key, region_, "iam"};
    const auto form = fmt::format("Action={}&Version=2010-05-08", action);
    s3_client::web_answer said{0, "the cluster has no S3 endpoint"};
    for (auto url = urls_.begin(); url != urls_.end() && said.status == 0; ++url)
      said = web_.send({"POST", *url, form, {}, &keys});
    if (said.status == 200) return said.body;
    throw std::runtime_error{
        fmt::format("{}: {}", action.substr(0, action.find('&')), s3_client::refusal_in(said))};
  }

private:
  std::string region_;
  std::vector<std::string> urls_;
  http::web web_;
};

assembly::credentials keys_in(const std::string& answer) {
  pugi::xml_document said;
  said.load_buffer(answer.data(), answer.size());
  const auto key = said.select_node("//AccessKey").node();
  assembly::credentials made{key.child_value("AccessKeyId"), key.child_value("SecretAccessKey")};
  if (made.access_key.empty() || made.secret_key.empty())
    throw std::runtime_error{"CreateAccessKey: the answer has no key"};
  return made;
}

// The file has a key that counts at every moment.
int renew_keys(const keys_wish& wish, const order_client& client) {
  const auto path = assembly::credentials_file(client.of);
  const auto former = assembly::read_credentials(client.of);
  if (!former)
    return complain(fmt::format("cannot read the keys in {}: {}", path, to_string(former.error())));
  iam_line iam{client.of, wish.endpoint};
  const auto fresh = keys_in(iam.call(*former, "CreateAccessKey&UserName=root"));
  if (const auto wrote = crypto::write_secret_file(path, assembly::render(fresh)); !wrote)
    return complain(fmt::format("cannot write {}: {}", path, to_string(wrote.error())));
  std::cout << fmt::format("{} has the new key {}", path, fresh.access_key) << std::endl;
  const auto code = send_shared_files(client, {"credentials"});
  if (wish.keep_former) {
    std::cout << "When no client uses the former key: aws iam delete-access-key --user-name root "
                 "--access-key-id "
              << former->access_key << "\n";
    return code;
  }
  iam.call(fresh, "DeleteAccessKey&UserName=root&AccessKeyId=" +
                      plain_text::percent_encoded(former->access_key));
  std::cout << fmt::format("the former key {} is deleted\n", former->access_key);
  return code;
}

/// The nodes refuse a former token, and a file that lacks one of their sealing keys.
int send_secrets_again(const keys_wish& wish, const order_client& client) {
  std::vector<std::string> paths{"admin-token.former", "admin-token", "sealing-keys"};
  std::erase_if(paths, [&](const std::string& path) {
    return !crypto::read_secret_file(client.of.options.folder + "/" + path);
  });
  auto code = done;
  if (const auto keys = assembly::read_credentials(client.of)) try {
      iam_line{client.of, wish.endpoint}.call(*keys, "ListAccessKeys&UserName=root");
      paths.emplace_back("credentials");
    } catch (const std::runtime_error& why) {
      code =
          complain(fmt::format("credentials is left out, because its key fails: {}", why.what()));
    }
  std::ranges::copy(served_authority_files(client.of), std::back_inserter(paths));
  const auto errors = send_files(without_removed(client), [&](const node_id&) { return paths; });
  if (const auto why = list_errors(errors); !why.empty())
    return complain("the files did not reach " + why +
                    (why.find("admin token") == std::string::npos
                         ? ""
                         : "; if this machine has the newest token, set DUNLIN_TOKEN to theirs"));
  // The next command needs the nodes to have read the token.
  std::this_thread::sleep_for(assembly::token_read_interval);
  std::cout << fmt::format("all nodes have this machine's {}\n", fmt::join(paths, ", "));
  return code;
}

}  // namespace

void add_renew_keys(CLI::App& renew, action& chosen) {
  const auto wish = std::make_shared<keys_wish>();
  const auto add = [&](const char* name, const char* help, decltype(&renew_keys) run) {
    auto* command = renew.add_subcommand(name, help);
    const auto file = file_argument(*command);
    command->add_option("--endpoint", wish->endpoint,
                        "S3 URL to use if the certificate covers no address in FILE");
    on_command(*command, chosen, with_json_flag(*command, [=](boost::json::object&) {
      return run(*wish, open_local_client(*file));
    }));
    return command;
  };
  add("keys", "Replace the root user's S3 key.", renew_keys)
      ->add_flag("--keep-former", wish->keep_former,
                 "keep the former key valid until you delete it");
  add("send",
      "Send this machine's admin token, root key and sealing keys to nodes that have missed a "
      "change.",
      send_secrets_again);
}

}  // namespace dunlin::commands
