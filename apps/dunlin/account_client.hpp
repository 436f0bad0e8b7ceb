/// ACCOUNT CLIENT: makes IAM and S3 requests as the root user of an account. An access node signs
/// them (apps/admin/admin_account.cpp), so the command needs only the admin token.
#pragma once

#include "apps/dunlin/commands.hpp"
#include "apps/dunlin/order_client.hpp"
#include "messages/tenants/account_orders.pb.h"

#include <boost/json/object.hpp>

#include <map>
#include <memory>

namespace dunlin::commands {

/// The children of one XML element that have text, by name.
using xml_fields = std::map<std::string, std::string>;

/// Every function throws std::runtime_error with a sentence for the user.
class account_client {
public:
  account_client(order_client through, std::string tenant);

  /// Returns the elements called `element` from all pages of the answer.
  std::vector<xml_fields> iam(const std::string& action_name, const xml_fields& parameters,
                              const std::string& element = "member") const;
  bool has_bucket(const std::string& name) const;
  void delete_bucket(const std::string& name) const;
  /// `setting` is a subresource of S3, such as "cors". Without one, this creates the bucket.
  void put_bucket(const std::string& name, const std::string& setting,
                  const std::string& document) const;
  void delete_setting(const std::string& bucket, const std::string& setting) const;

  /// Makes one of Dunlin's own GET or POST requests, and returns the body of its reply.
  std::string call_bucket(const std::string& method, const std::string& bucket,
                          const xml_fields& query) const;

private:
  /// Explains the usual errors of a request about a bucket.
  void expect_success_on(const std::string& name, const tenants::AccountReport& answer) const;
  tenants::AccountReport send(tenants::AccountOrder order) const;

  order_client through_;
  std::string tenant_;
};

/// What a command prints: the text, or the object with --json.
struct account_output {
  std::string text;
  boost::json::object json;
  std::string failure{};  ///< follows the text, and makes the exit code 1
};

using account_action = std::function<account_output(const account_client&)>;

/// Adds a command that has FILE, --tenant and --json. The caller adds the other arguments.
CLI::App& add_account_command(CLI::App& parent, action& chosen, const std::string& name,
                              const std::string& about, account_action run,
                              decltype(&with_client) connect = with_client);

}  // namespace dunlin::commands
