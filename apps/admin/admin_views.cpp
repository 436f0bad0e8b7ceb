#include "apps/admin/handlers.hpp"

#include "apps/admin/history.hpp"
#include "messages/files/manager.hpp"
#include "messages/kms/desk.hpp"
#include "messages/tenants/desk.hpp"
#include "runtime/observe/hop_log.hpp"
#include "runtime/observe/log_tail.hpp"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <sstream>

namespace dunlin::assembly {

namespace {

constexpr std::size_t listed_requests_max = 100;
constexpr std::chrono::milliseconds slow_request{100};

/// Returns what follows the first name of the path.
std::string rest_of_path(const admin_call& call) {
  const auto slash = call.path.find('/', 1);
  return slash == std::string::npos ? "" : call.path.substr(slash + 1);
}

void ask_file_manager(const admin_call& call, const files::BucketOrder& order) {
  relay_order<files::BucketReport>(
      call, call.options.roles.find<files::manager_actor>("file manager"), order);
}

/// Protobuf's text format keeps large numbers exact, and escapes bytes.
std::string state_in(const v1::Inspected& answer) {
  namespace pb = google::protobuf;
  const auto* type =
      pb::DescriptorPool::generated_pool()->FindMessageTypeByName("dunlin.v1." + answer.message());
  if (!type) return {};
  const std::unique_ptr<pb::Message> state(
      pb::MessageFactory::generated_factory()->GetPrototype(type)->New());
  std::string text;
  if (state->ParseFromString(answer.payload())) pb::TextFormat::PrintToString(*state, &text);
  return text;
}

bool has_failed(const hop& request) {
  return request.error != ec{} || request.first >= 400 ||
         (request.first == 0 && request.what != "NFS");
}

/// Clients choose these bytes, and JSON must be UTF-8.
std::string as_ascii(std::string_view bytes) {
  std::string text;
  for (const unsigned char byte : bytes)
    text += byte < 0x80 ? std::string(1, static_cast<char>(byte)) : fmt::format("%{:02X}", byte);
  return text;
}

boost::json::object hop_object(const hop& one, std::chrono::nanoseconds now) {
  constexpr std::chrono::microseconds us{1};
  const auto is_request = one.is == hop::kind::request;
  return {{"id", request_id_of(one.key)},
          {"kind", v1::Hop::Kind_Name(static_cast<v1::Hop::Kind>(one.is))},
          {"what", one.what},
          {"peer", as_ascii(one.peer)},
          {"detail", as_ascii(one.detail)},
          {"instance", one.instance},
          {"status", is_request ? one.first : 0},
          {"error", one.error == ec{} ? "" : to_string(one.error)},
          {"s3_error", one.s3_error},
          {"failed", is_request ? has_failed(one) : one.error != ec{}},
          {"age_us", (now - one.began) / us},
          {"took_us", (one.ended - one.began) / us}};
}

}  // namespace

void show_actors(const admin_call& call) {
  v1::Inspect wish;
  wish.mutable_list();
  if (const auto name = rest_of_path(call); !name.empty())
    wish.mutable_ask()->set_name(as_ascii(name));
  ask_role(call, call.options.inspector, admin_answer_timeout, wish,
           [to = call.exchange](const v1::Inspected& answer) {
             if (answer.has_failure()) return refuse(to, 404, answer.failure().detail());
             boost::json::array actors;
             for (const auto& one : answer.actors())
               actors.push_back(to_object(one));
             respond_json(to, boost::json::serialize(boost::json::object{
                                  {"actors", actors}, {"state", state_in(answer)}}));
           });
}

void show_requests(const admin_call& call) {
  const auto hops = call.options.roles.find<std::shared_ptr<hop_log>>("hops");
  if (!hops) return refuse(call.exchange, 404, "this node keeps no hops: admin.hops_kept is 0");
  static const std::map<std::string, bool (*)(const hop&)> filters{
      {"", [](const hop&) { return true; }},
      {"failed", has_failed},
      {"slow", [](const hop& one) { return one.ended - one.began >= slow_request; }}};
  const auto name = rest_of_path(call);
  const auto found = filters.contains(name) ? hops->requests(filters.at(name), listed_requests_max)
                                            : hops->find(request_key(name));
  const auto now = hop_time(&call.system);
  boost::json::array all;
  for (const auto& one : found)
    all.push_back(hop_object(one, now));
  respond_json(call.exchange,
               boost::json::serialize(boost::json::object{{"hops", std::move(all)}}));
}

void show_traffic(const admin_call& call) {
  const auto totals = totals_in(call.counts.text());
  respond_json(call.exchange,
               fmt::format(R"({{"s3":{:.0f},"nfs":{:.0f},"errors":{:.0f},"clock_ms":{}}})",
                           totals.s3, totals.nfs, totals.errors,
                           hop_time(&call.system) / std::chrono::milliseconds(1)));
}

void show_log(const admin_call& call) {
  boost::json::array lines;
  for (const auto& line : log::tail())
    lines.emplace_back(line);
  respond_json(call.exchange,
               boost::json::serialize(boost::json::object{{"lines", std::move(lines)}}));
}

void show_nfs_clients(const admin_call& call) {
  files::BucketOrder order;
  order.set_action(files::BucketOrder::SESSIONS);
  order.set_after(rest_of_path(call));
  ask_file_manager(call, order);
}

void show_bucket_view(const admin_call& call) {
  const auto rest = rest_of_path(call);
  const auto slash = rest.find('/');
  files::BucketOrder order;
  static const std::map<std::string, files::BucketOrder::Action> views{
      {"/file-bucket", files::BucketOrder::DESCRIBE},
      {"/file-snapshots", files::BucketOrder::LIST_SNAPSHOTS},
      {"/file-quotas", files::BucketOrder::QUOTAS},
      {"/nfs-locks", files::BucketOrder::LOCKS},
      {"/file-transactions", files::BucketOrder::TRANSACTIONS},
      {"/file-graphs", files::BucketOrder::GRAPHS},
      {"/file-proposals", files::BucketOrder::TUNE}};
  order.set_action(views.at(call.path.substr(0, call.path.find('/', 1))));
  order.set_only_plan(true);
  order.set_bucket(rest.substr(0, slash));
  if (slash != std::string::npos) order.set_after(rest.substr(slash + 1));
  ask_file_manager(call, order);
}

void show_tenants(const admin_call& call) {
  const auto manager = call.options.roles.find<tenants::desk_actor>("tenant manager");
  if (!manager) return refuse(call.exchange, 503, "this node is still starting");
  tenants::TenantOrder order;
  std::istringstream rest(rest_of_path(call));
  if (call.path.starts_with("/usage")) {
    order.set_action(tenants::TenantOrder::USAGE);
    for (auto* part : {order.mutable_tenant(), order.mutable_from(), order.mutable_to()})
      if (std::getline(rest, *part, '/') && *part == "-") part->clear();
  }
  std::getline(rest, *order.mutable_after());
  relay_order<tenants::TenantReport>(call, manager, order);
}

void show_kms_keys(const admin_call& call) {
  const auto manager = call.options.roles.find<kms::desk_actor>("key manager");
  if (!manager) return refuse(call.exchange, 503, "this node is still starting");
  kms::KeyOrder order;
  std::istringstream rest(rest_of_path(call));
  if (std::getline(rest, *order.mutable_tenant(), '/') && order.tenant() == "-")
    order.clear_tenant();
  std::getline(rest, *order.mutable_after());
  relay_order<kms::KeyReport>(call, manager, order);
}

void show_protection(const admin_call& call) {
  const auto rest = rest_of_path(call);
  const auto slash = rest.find('/');
  classes::ClassOrder order;
  order.set_action(classes::ClassOrder::SHOW);
  order.set_bucket(rest.substr(0, slash));
  if (slash != std::string::npos) order.set_after(rest.substr(slash + 1));
  relay_order<classes::ClassReport>(
      call, call.options.roles.find<classes::manager_actor>("class manager"), order);
}

}  // namespace dunlin::assembly
