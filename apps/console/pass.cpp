#include "apps/console/pass.hpp"

#include "apps/admin/admin_http.hpp"

#include <boost/algorithm/string/case_conv.hpp>

#include <algorithm>
#include <set>

namespace dunlin::console {

namespace {

const std::string header_prefix = "pass-header-";

class passed_exchange final : public http::exchange {
public:
  passed_exchange(http::exchange_ptr outer, http::request inner)
      : outer_(std::move(outer)), inner_(std::move(inner)) {}

  const http::request& request() const override { return inner_; }
  void read(std::size_t size, std::function<void(result<std::string>)> done) override {
    outer_->read(size, std::move(done));
  }
  void write(buffer body, std::function<void(result<void>)> done) override {
    outer_->write(std::move(body), std::move(done));
  }
  void cut() override { outer_->cut(); }

  void respond(http::response head, buffer body, std::function<void(result<void>)> done) override {
    const auto is_empty = inner_.method == "HEAD" || head.status == 204 || head.status == 304;
    http::response wrapped{
        200,
        {{"Content-Type", "application/octet-stream"},
         {"Content-Disposition", "attachment"},
         {"X-Content-Type-Options", "nosniff"},
         {"Cache-Control", "no-store"},
         {"Pass-Status", std::to_string(head.status)},
         {header_prefix + "content-length", std::to_string(head.content_length)}},
        is_empty ? 0 : head.content_length};
    // A response from another region also has its length among its headers.
    for (auto& [name, value] : head.headers)
      if (boost::algorithm::to_lower_copy(name) != "content-length")
        wrapped.headers.push_back({header_prefix + name, std::move(value)});
    outer_->respond(std::move(wrapped), is_empty ? nullptr : std::move(body), std::move(done));
  }

private:
  http::exchange_ptr outer_;
  http::request inner_;
};

/// The page may not choose the framing, nor claim another address.
bool may_pass(const std::string& name) {
  static const std::set<std::string> plain{"authorization", "content-type",  "host",
                                           "if-match",      "if-none-match", "range"};
  return plain.contains(name) || name.starts_with("x-amz-");
}

std::optional<http::request> unwrap(const http::request& outer) {
  static const std::set<std::string> methods{"GET", "HEAD", "PUT", "POST", "DELETE"};
  const auto *method = outer.find("Pass-Method"), *target = outer.find("Pass-Target");
  if (!method || !methods.contains(*method) || !target || !target->starts_with('/') ||
      !outer.content_length ||
      !std::ranges::all_of(*target, [](char c) { return c > ' ' && c <= '~' && c != '#'; }))
    return std::nullopt;
  http::request inner{*method,
                      *target,
                      {{"content-length", std::to_string(*outer.content_length)}},
                      outer.content_length,
                      outer.peer,
                      outer.secure,
                      outer.id};
  for (const auto& [given, value] : outer.headers) {
    auto name = boost::algorithm::to_lower_copy(given);
    // Policies may ask about these, so they come from the browser and not from the page.
    if (name.starts_with("x-forwarded-") || name == "user-agent" || name == "referer")
      inner.headers.push_back({name, value});
    if (!name.starts_with(header_prefix)) continue;
    name.erase(0, header_prefix.size());
    if (!may_pass(name) || inner.find(name)) return std::nullopt;
    inner.headers.push_back({name, value});
  }
  if (!inner.find("host")) return std::nullopt;
  return inner;
}

}  // namespace

void pass(const http::exchange_ptr& outer, const http::acceptor& s3) {
  auto inner = unwrap(outer->request());
  if (!inner) return assembly::refuse(outer, 400, "the Pass headers do not describe a request");
  if (!s3) return assembly::refuse(outer, 503, "this node has not joined the cluster yet");
  s3(std::make_shared<passed_exchange>(outer, std::move(*inner)));
}

}  // namespace dunlin::console
