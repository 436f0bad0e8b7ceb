#include "apps/dunlin/customer_client.hpp"

#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/remote_cluster.hpp"
#include "apps/dunlin/signed_endpoint.hpp"
#include "messages/files/customer_calls.hpp"
#include "messages/sizes/sizes.pb.h"
#include "messages/tenants/account_orders.pb.h"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>
#include <pugixml.hpp>

#include <filesystem>
#include <sstream>

namespace dunlin::commands {

namespace {

using google::protobuf::Message;

void read_message(const std::string& json, Message& into) {
  google::protobuf::util::JsonParseOptions style;
  style.ignore_unknown_fields = true;
  if (!google::protobuf::util::JsonStringToMessage(json, &into, style).ok())
    throw std::runtime_error("the endpoint's answer cannot be read");
}

/// Returns a document that has the texts at these paths of elements.
std::string document_with(const std::map<std::string, std::string>& texts) {
  pugi::xml_document made;
  for (const auto& [path, text] : texts) {
    pugi::xml_node at = made;
    std::istringstream names(path);
    for (std::string name; std::getline(names, name, '/');)
      at = at.child(name.c_str()) ? at.child(name.c_str()) : at.append_child(name.c_str());
    at.text().set(text.c_str());
  }
  std::ostringstream out;
  made.save(out);
  return out.str();
}

/// Answers the calls that a command would send to the admin API.
class customer_client {
public:
  explicit customer_client(const std::string& url) : endpoint_(url) {}

  std::string answer(const http::call& call, Message& report) {
    try {
      dispatch(call, report);
    } catch (const endpoint_refusal& no) {
      if (auto* said = dynamic_cast<files::BucketReport*>(&report)) said->set_for_now(no.for_now);
      return no.what();
    } catch (const std::runtime_error& why) {
      return why.what();
    }
    return {};
  }

private:
  void dispatch(const http::call& call, Message& report) {
    if (auto* said = dynamic_cast<files::BucketReport*>(&report))
      return give(order_in<files::BucketOrder>(call), *said);
    if (auto* said = dynamic_cast<sizes::SizeReport*>(&report)) return add_sizes(*said);
    auto* said = dynamic_cast<tenants::AccountReport*>(&report);
    const auto order = said ? order_in<tenants::AccountOrder>(call) : tenants::AccountOrder();
    static const std::map<tenants::AccountOrder::Action, std::string> methods{
        {tenants::AccountOrder::DELETE_BUCKET, "DELETE"},
        {tenants::AccountOrder::GET_BUCKET, "GET"},
        {tenants::AccountOrder::POST_BUCKET, "POST"}};
    if (!methods.contains(order.action())) throw only_operators("do this");
    if (!order.tenant().empty()) throw only_operators("name a tenant");
    const auto reply = endpoint_.send(
        {methods.at(order.action()), order.bucket(), {order.query().begin(), order.query().end()}});
    said->set_status(static_cast<std::uint32_t>(reply.status));
    said->set_body(reply.body);
  }

  template <class Order>
  static Order order_in(const http::call& call) {
    Order order;
    if (!google::protobuf::util::JsonStringToMessage(call.body, &order).ok())
      throw std::runtime_error("the arguments must be UTF-8");
    return order;
  }

  static std::runtime_error only_operators(const std::string& what) {
    return std::runtime_error(
        fmt::format("only an operator can {}, with the cluster's topology file as FILE", what));
  }

  void give(files::BucketOrder order, files::BucketReport& report) {
    if (!order.tenant().empty()) throw only_operators("name a tenant");
    if (order.action() == files::BucketOrder::LIST_ALL) return list_all(report);
    if (order.action() == files::BucketOrder::ENCRYPT) return encrypt(order, report);
    if (order.action() == files::BucketOrder::CREATE && !order.has_files())
      return create_object_bucket(order, report);
    const auto* call = files::find_customer_call(order.action());
    if (!call) throw only_operators("do this");
    signed_request request{std::string(call->method), order.bucket()};
    request.query[std::string(call->selector)];
    order.clear_action();
    order.clear_bucket();
    order.clear_default_clients();  // a customer's bucket begins closed
    if (const auto field = files::field_beyond(*call, order); !field.empty())
      throw only_operators("set " + field);
    google::protobuf::util::JsonPrintOptions style;
    style.preserve_proto_field_names = true;
    if (!google::protobuf::util::MessageToJsonString(order, &request.body, style).ok())
      throw std::runtime_error("the arguments must be UTF-8");
    if (!call->has_body())
      for (const auto all = boost::json::parse(std::exchange(request.body, {}));
           const auto& one : all.as_object())
        request.query[one.key()] = one.value().as_string();
    read_message(endpoint_.demand(request), report);
  }

  void describe(const std::string& bucket, files::BucketReport& report) {
    files::BucketOrder order;
    order.set_action(files::BucketOrder::DESCRIBE);
    order.set_bucket(bucket);
    give(order, report);
  }

  void encrypt(const files::BucketOrder& order, files::BucketReport& report) {
    describe(order.bucket(), report);  // which refuses an object bucket
    const std::string rule =
        "ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/";
    std::map<std::string, std::string> texts{{rule + "SSEAlgorithm", order.encryption()}};
    if (!order.kms_key().empty()) texts[rule + "KMSMasterKeyID"] = order.kms_key();
    endpoint_.demand({"PUT", order.bucket(), {{"encryption", ""}}, document_with(texts)});
    describe(order.bucket(), report);
  }

  void create_object_bucket(const files::BucketOrder& order, files::BucketReport& report) {
    if (!order.class_name().empty()) throw only_operators("choose the class of an object bucket");
    // In one region, S3 takes the repeated creation of an own bucket for a success.
    if (endpoint_.send({.method = "HEAD", .bucket = order.bucket()}).status == 200)
      throw std::runtime_error("the bucket " + order.bucket() + " exists already");
    signed_request request{"PUT", order.bucket()};
    if (!order.region().empty())
      request.body =
          document_with({{"CreateBucketConfiguration/LocationConstraint", order.region()}});
    endpoint_.demand(request);
    report.add_buckets()->set_name(order.bucket());
  }

  /// The buckets that the keys can reach, with their kinds and sizes.
  const boost::json::array& reachable() {
    if (reachable_) return *reachable_;
    boost::json::array all;
    std::string after;
    do {
      const auto page = boost::json::parse(
          endpoint_.demand({.method = "GET", .query = {{"dunlin-buckets", ""}, {"after", after}}}));
      std::ranges::copy(page.at("buckets").as_array(), std::back_inserter(all));
      after = page.at("next").as_string();
    } while (!after.empty());
    return reachable_.emplace(std::move(all));
  }

  void list_all(files::BucketReport& report) {
    std::map<std::string, files::BucketReport::Bucket> all;
    for (const auto& one : reachable()) {
      auto& shown = all[std::string(one.at("name").as_string())];
      shown.set_name(std::string(one.at("name").as_string()));
      if (!one.as_object().contains("kind"))
        shown.set_region(std::string(one.at("region").as_string()));
    }
    files::BucketOrder order;
    do {
      files::BucketReport page;
      give(order, page);
      for (const auto& one : page.buckets())
        all[one.name()] = one;
      order.set_after(page.next());
    } while (!order.after().empty());
    for (auto& [name, one] : all)
      *report.add_buckets() = std::move(one);
  }

  void add_sizes(sizes::SizeReport& report) {
    for (const auto& one : reachable())
      if (const auto* size = one.as_object().if_contains("size")) {
        auto& shown = *report.add_buckets();
        assembly::read_object(*size, shown);
        shown.set_name(std::string(one.at("name").as_string()));
      }
  }

  signed_endpoint endpoint_;
  std::optional<boost::json::array> reachable_;
};

}  // namespace

int with_bucket_client(const std::string& file, const std::function<int(order_client&)>& use) {
  std::error_code ignored;
  const auto has_no_file = file == own_cluster_file() && !std::filesystem::exists(file, ignored);
  const auto url =
      has_no_file ? environment("AWS_ENDPOINT_URL_S3", environment("AWS_ENDPOINT_URL")) : file;
  if (!is_url(url) || is_admin_url(file)) return with_client(file, use);
  std::optional<customer_client> customer;
  try {
    customer.emplace(url);
  } catch (const std::runtime_error& why) {
    return complain(why.what());
  }
  order_client client{.instead = std::bind_front(&customer_client::answer, &*customer)};
  return use(client);
}

}  // namespace dunlin::commands
