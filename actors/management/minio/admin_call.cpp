#include "actors/management/minio/admin_call.hpp"

#include "actors/management/actions.hpp"
#include "actors/management/recording.hpp"
#include "actors/s3_gateway/audit/recording.hpp"

namespace dunlin::iam::minio {

namespace {

/// Even with all their tags, so many users fit into the XML that may be read.
constexpr auto page_items = "200";

template <class Value>
Value field_of(const json::object& fields, std::string_view name) {
  const auto* found = fields.if_contains(name);
  if (!found || found->is_null()) return {};
  auto value = json::try_value_to<Value>(*found);
  if (!value) throw error("ValidationError", "The field " + std::string(name) + " is malformed.");
  return std::move(*value);
}

}  // namespace

std::string admin_call::query(std::string_view name) const {
  auto value = c.where.value(name);
  if (value.empty()) throw missing(name);
  return value;
}

name_list admin_call::all_in_query(std::string_view name) const {
  name_list all;
  for (const auto& one : c.where.parameters)
    if (one.name == name) all.push_back(one.value);
  return all;
}

std::string admin_call::field(std::string_view name) const {
  return field_of<std::string>(fields, name);
}

name_list admin_call::list_field(std::string_view name) const {
  return field_of<name_list>(fields, name);
}

task<s3::xml_element> run(admin_call& at, std::string action, parameters given) {
  const auto& chosen = *action_named(action);
  call step{.c = at.c, .parameters = std::move(given), .account = std::string(at.c.account())};
  const s3::recorded_call recorded{"iam", chosen.name, category_of(chosen)};
  at.c.audit_details.clear();
  note_parameters(step, chosen);
  at.is_recorded = true;
  std::string document;
  try {
    document = co_await perform(step, chosen);
  } catch (const failure& met) {
    auto why = to_iam(met);
    s3::record_request(at.c, {why.status, why.code}, recorded);
    throw std::move(why);
  }
  s3::record_request(at.c, {200, ""}, recorded);
  auto root = s3::read_xml(document, action + "Response", s3::xml_list_bytes_max);
  if (!root) throw error("ServiceFailure", "The reply of " + action + " cannot be read.");
  co_return std::move(root->children.front());
}

task<std::optional<s3::xml_element>> run_unless(admin_call& at, std::string_view code,
                                                std::string action, parameters given) {
  try {
    co_return co_await run(at, std::move(action), std::move(given));
  } catch (const failure& met) {
    if (met.code != code) throw;
  }
  co_return std::nullopt;
}

task<std::vector<s3::xml_element>> list(admin_call& at, std::string action, parameters given) {
  std::vector<s3::xml_element> all;
  given.append_range(parameters{{"MaxItems", page_items}, {"Marker", ""}});
  do {
    auto page = co_await run(at, action, given);
    for (auto& part : page.children)
      for (auto& one : part.children)
        if (one.name == "member") all.push_back(std::move(one));
    given.back().value = page.text_of("Marker");
  } while (!given.back().value.empty());
  co_return all;
}

task<name_list> list_names(admin_call& at, std::string action, std::string_view field,
                           parameters given) {
  const auto members = co_await list(at, std::move(action), std::move(given));
  name_list all;
  for (const auto& one : members)
    if (const auto name = field.empty() ? std::string_view(one.text) : one.text_of(field);
        !name.empty())
      all.emplace_back(name);
  co_return all;
}

task<name_list> attached_policies(admin_call& at, identity of) {
  return list_names(at, "ListAttached" + of.title + "Policies", "PolicyName", of.with());
}

task<name_list> all_users(admin_call& at) {
  auto all = co_await list_names(at, "ListUsers", "UserName");
  std::erase(all, "root");
  co_return all;
}

}  // namespace dunlin::iam::minio
