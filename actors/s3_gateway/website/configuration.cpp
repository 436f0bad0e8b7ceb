#include "actors/s3_gateway/website/configuration.hpp"

#include "actors/s3_gateway/documents.hpp"

namespace dunlin::s3 {

namespace {

constexpr std::size_t routing_rules_max = 50;

std::string short_text(const xml_element& in, std::string_view name) {
  const auto text = in.text_of(name);
  if (text.size() > key_bytes_max || !fits_a_header(text) || !valid_utf8(text))
    throw error("InvalidArgument",
                std::string(name) + " has control characters, or more than 1,024 bytes.");
  return std::string(text);
}

std::uint32_t status_in(const xml_element& in, std::string_view name, int least, int most) {
  const auto status = number_in(in, name);
  if (status && (*status < least || *status > most))
    throw error("InvalidRequest", std::string(name) + " must be " + std::to_string(least) + " to " +
                                      std::to_string(most) + ".");
  return static_cast<std::uint32_t>(status.value_or(0));
}

v1::Website::Redirect read_redirect(const xml_element& in) {
  expect_children(
      in, {"Protocol", "HostName", "ReplaceKeyWith", "ReplaceKeyPrefixWith", "HttpRedirectCode"});
  if (in.children.empty()) throw error("InvalidRequest", "A Redirect needs at least one element.");
  if (in.child("ReplaceKeyWith") && in.child("ReplaceKeyPrefixWith"))
    throw error("InvalidRequest", "Give either ReplaceKeyWith or ReplaceKeyPrefixWith.");
  v1::Website::Redirect to;
  to.set_protocol(short_text(in, "Protocol"));
  if (in.child("Protocol") && to.protocol() != "http" && to.protocol() != "https")
    throw error("InvalidRequest", "The Protocol must be http or https.");
  to.set_host(short_text(in, "HostName"));
  if (in.child("ReplaceKeyWith")) to.set_key(short_text(in, "ReplaceKeyWith"));
  if (in.child("ReplaceKeyPrefixWith")) to.set_key_prefix(short_text(in, "ReplaceKeyPrefixWith"));
  to.set_status(status_in(in, "HttpRedirectCode", 301, 308));
  return to;
}

v1::Website::Rule read_routing_rule(const xml_element& in) {
  expect_children(in, {"Condition", "Redirect"});
  v1::Website::Rule rule;
  *rule.mutable_redirect() = read_redirect(child_of(in, "Redirect"));
  const auto* condition = in.child("Condition");
  if (!condition) return rule;
  expect_children(*condition, {"KeyPrefixEquals", "HttpErrorCodeReturnedEquals"});
  if (condition->children.empty())
    throw error("InvalidRequest",
                "A Condition cannot be empty. Leave it out to redirect every request.");
  if (condition->child("KeyPrefixEquals"))
    rule.set_key_prefix(short_text(*condition, "KeyPrefixEquals"));
  rule.set_error_status(status_in(*condition, "HttpErrorCodeReturnedEquals", 400, 599));
  return rule;
}

void write_redirect(xml_writer& xml, std::string_view element, const v1::Website::Redirect& to) {
  xml.open(element);
  if (!to.host().empty()) xml.text("HostName", to.host());
  if (to.status() != 0) xml.number("HttpRedirectCode", to.status());
  if (!to.protocol().empty()) xml.text("Protocol", to.protocol());
  if (to.has_key_prefix()) xml.text("ReplaceKeyPrefixWith", to.key_prefix());
  if (to.has_key()) xml.text("ReplaceKeyWith", to.key());
  xml.close();
}

void write_routing_rule(xml_writer& xml, const v1::Website::Rule& rule) {
  xml.open("RoutingRule");
  if (rule.has_key_prefix() || rule.error_status() != 0) {
    xml.open("Condition");
    if (rule.error_status() != 0) xml.number("HttpErrorCodeReturnedEquals", rule.error_status());
    if (rule.has_key_prefix()) xml.text("KeyPrefixEquals", rule.key_prefix());
    xml.close();
  }
  write_redirect(xml, "Redirect", rule.redirect());
  xml.close();
}

/// Replacements are not encoded, because sites put fragments and queries into them.
redirection follow(const v1::Website::Redirect& to, const http::request& request,
                   std::string_view key, std::size_t prefix_bytes) {
  const auto protocol = !to.protocol().empty() ? to.protocol() : request.secure ? "https" : "http";
  const auto host = to.host().empty() ? std::string(header_text(request, "host")) : to.host();
  if (to.has_key_prefix()) key.remove_prefix(prefix_bytes);
  auto path = to.has_key() ? to.key() : to.key_prefix() + percent_encode(key, true);
  if (const auto query = request.target.find('?');
      query != std::string::npos && path.find_first_of("?#") == std::string::npos)
    path += request.target.substr(query);
  return {to.status() == 0 ? 301 : static_cast<int>(to.status()),
          protocol + "://" + host + "/" + path};
}

}  // namespace

v1::Website read_website(const xml_element& configuration) {
  expect_children(configuration,
                  {"RedirectAllRequestsTo", "IndexDocument", "ErrorDocument", "RoutingRules"});
  v1::Website site;
  if (const auto* all = configuration.child("RedirectAllRequestsTo")) {
    if (configuration.children.size() > 1)
      throw error("InvalidArgument", "RedirectAllRequestsTo excludes all other elements.");
    expect_children(*all, {"HostName", "Protocol"});
    if (all->text_of("HostName").empty())
      throw malformed_xml("RedirectAllRequestsTo needs a HostName.");
    *site.mutable_redirect_all() = read_redirect(*all);
    return site;
  }
  if (const auto* index = configuration.child("IndexDocument"))
    site.set_index_suffix(short_text(*index, "Suffix"));
  if (site.index_suffix().empty() || site.index_suffix().find('/') != std::string::npos)
    throw invalid_argument("IndexDocument", site.index_suffix(),
                           "A website needs an IndexDocument with a Suffix that has no slash.");
  if (const auto* page = configuration.child("ErrorDocument")) {
    site.set_error_key(short_text(*page, "Key"));
    if (site.error_key().empty()) throw malformed_xml("An ErrorDocument needs a Key.");
  }
  if (const auto* rules = configuration.child("RoutingRules")) {
    expect_children(*rules, {}, {"RoutingRule"});
    if (rules->children.empty()) throw malformed_xml("RoutingRules needs a RoutingRule.");
    if (rules->children.size() > routing_rules_max)
      throw error("InvalidRequest", "A website has at most 50 routing rules.");
    for (const auto& rule : rules->children)
      *site.add_rules() = read_routing_rule(rule);
  }
  return site;
}

std::string website_document(const v1::Website& site) {
  xml_writer xml;
  const auto write_page = [&](const char* element, const char* field, const std::string& text) {
    if (text.empty()) return;
    xml.open(element);
    xml.text(field, text);
    xml.close();
  };
  xml.open_root("WebsiteConfiguration");
  if (site.has_redirect_all()) write_redirect(xml, "RedirectAllRequestsTo", site.redirect_all());
  write_page("IndexDocument", "Suffix", site.index_suffix());
  write_page("ErrorDocument", "Key", site.error_key());
  if (!site.rules().empty()) {
    xml.open("RoutingRules");
    for (const auto& rule : site.rules())
      write_routing_rule(xml, rule);
    xml.close();
  }
  xml.close();
  return xml.take();
}

std::optional<redirection> redirection_of(const v1::Website& site, const http::request& request,
                                          const std::string& key, int error_status) {
  if (site.has_redirect_all()) return follow(site.redirect_all(), request, key, 0);
  for (const auto& rule : site.rules())
    if (key.starts_with(rule.key_prefix()) && static_cast<int>(rule.error_status()) == error_status)
      return follow(rule.redirect(), request, key, rule.key_prefix().size());
  return {};
}

}  // namespace dunlin::s3
