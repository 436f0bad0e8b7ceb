#include "tests/trials/version_workload.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/http/text.hpp"

#include <fmt/format.h>

#include <array>

namespace dunlin::testkit {

namespace {

using namespace std::chrono_literals;

constexpr int version_writers = 2;
constexpr std::uint64_t version_pause_ms_max = 2000;

/// The second must end nothing within a trial, whatever a clock says.
constexpr auto lifecycle_of_kept =
    "<LifecycleConfiguration><Rule><Filter><Prefix>brief</Prefix></Filter><Status>Enabled</Status>"
    "<Expiration><Date>2000-01-01T00:00:00Z</Date></Expiration></Rule>"
    "<Rule><Filter/><Status>Enabled</Status><NoncurrentVersionExpiration><NoncurrentDays>1"
    "</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>";

std::string version_id_in(const virtual_cluster::answer& seen) {
  for (const auto& header : seen.headers)
    if (http::same_name(header.name, "x-amz-version-id")) return header.value;
  return {};
}

bool says_nothing(const virtual_cluster::answer& seen) {
  return seen.status == 0 || seen.status >= 500 ||
         seen.body.find("<Code>RequestTimeout<") != std::string::npos;
}

std::string as_chunks(const std::string& body, std::vector<http::header>& headers) {
  headers.push_back({"x-amz-trailer", "x-amz-checksum-sha256"});
  headers.push_back({"x-amz-decoded-content-length", std::to_string(body.size())});
  return fmt::format("{:x}\r\n{}\r\n0\r\nx-amz-checksum-sha256:{}\r\n\r\n", body.size(), body,
                     crypto::base64(crypto::sha256::of(body)));
}

std::string as_form(const std::string& key, const std::string& body,
                    std::vector<http::header> fields) {
  fields.push_back({"key", key});
  fields.push_back({"file", body});
  std::string form;
  for (const auto& [name, value] : fields)
    form += fmt::format("--edge\r\nContent-Disposition: form-data; name=\"{}\"\r\n\r\n{}\r\n", name,
                        value);
  return form + "--edge--\r\n";
}

}  // namespace

version_workload::version_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() + 2121) {}

version_workload::answer version_workload::call(const std::string& method, const std::string& path,
                                                const std::string& query, const std::string& body,
                                                std::vector<http::header> headers) {
  return cluster_.call(cluster_.access_nodes().front(), method, path, query, body,
                       std::move(headers));
}

void version_workload::begin() {
  auto made = call("PUT", "/kept", "", "", {{"x-amz-bucket-object-lock-enabled", "true"}});
  if (made.status == 200) made = call("PUT", "/kept", "lifecycle=", lifecycle_of_kept);
  if (made.status != 200) return wrong({"/kept"}, "setting up", made);
  for (open_ = 0; open_ < version_writers; ++open_)
    go_on();
}

void version_workload::go_on() {
  cluster_.time().events().after(std::chrono::milliseconds(below(version_pause_ms_max)),
                                 [this] { act(); });
}

void version_workload::act() {
  if (stopped_) {
    --open_;
    return;
  }
  const auto choice = below(12);
  if (ledger_.empty() || choice < 3) return put();
  if (choice == 3) return hide();
  // Mostly a recent one: what happens to the newest version of a key is what caches hear of.
  const auto age = below(below(2) == 0 ? ledger_.size() : std::min<std::size_t>(ledger_.size(), 3));
  auto& one = std::next(ledger_.rbegin(), static_cast<std::ptrdiff_t>(age))->second;
  if (choice < 6) return remove(one);
  if ((choice == 6 || choice == 10) && !one.body.empty()) return restore(one);
  if (choice == 11 && !one.body.empty()) return rename(one);
  if (choice == 7) return tag(one);
  read(one);
}

void version_workload::send(const std::string& method, const std::string& path,
                            const std::string& query, const std::string& body,
                            std::vector<http::header> headers,
                            std::function<void(const answer&)> judge) {
  cluster_.send(
      cluster_.any_access_node(random_), method, path, query, body,
      [this, judge = std::move(judge)](const answer& seen) {
        if (!says_nothing(seen)) judge(seen);
        go_on();
      },
      std::move(headers));
}

std::string version_workload::any_path() {
  return std::array{"/kept/a", "/kept/b", "/kept/brief"}[below(3)];
}

void version_workload::note(version made, const answer& seen, int status) {
  made.id = version_id_in(seen);
  if (seen.status != status || made.id.size() != 16 ||
      !ledger_.emplace(made.id + made.path, made).second)
    wrong(made, "a new version", seen);
}

void version_workload::put() {
  version made{any_path(), {}, fmt::format("version {}", ++written_)};
  made.body.resize(20 + below(3000), '.');
  std::vector<http::header> headers;
  if (below(2) == 0) headers.push_back({"x-amz-server-side-encryption", "AES256"});
  const auto lock = below(8);
  made.locked = lock < 2;
  if (lock == 0) headers.push_back({"x-amz-object-lock-legal-hold", "ON"});
  if (lock == 1) {
    headers.push_back({"x-amz-object-lock-mode", "COMPLIANCE"});
    headers.push_back({"x-amz-object-lock-retain-until-date", "2200-01-01T00:00:00Z"});
  }
  const auto manner = below(4);
  if (manner == 0)
    return send("POST", "/kept", "",
                as_form(made.path.substr(made.path.rfind('/') + 1), made.body, std::move(headers)),
                {{"Content-Type", "multipart/form-data; boundary=edge"}},
                [this, made](const answer& seen) { note(made, seen, 204); });
  if (manner == 1)
    headers.push_back({"x-amz-checksum-sha256", crypto::base64(crypto::sha256::of(made.body))});
  const auto sent = manner == 2 ? as_chunks(made.body, headers) : made.body;
  send("PUT", made.path, "", sent, std::move(headers),
       [this, made](const answer& seen) { note(made, seen, 200); });
}

void version_workload::hide() {
  version marker{any_path()};
  // The rule that ends these objects also takes a marker that hides nothing.
  if (marker.path.ends_with("brief")) marker.is = fate::in_doubt;
  send("DELETE", marker.path, "", "", {},
       [this, marker](const answer& seen) { note(marker, seen, 204); });
}

void version_workload::restore(const version& old) {
  const auto path = below(2) == 0 ? old.path : any_path();
  send("PUT", path, "", "", {{"x-amz-copy-source", old.path + "?versionId=" + old.id}},
       [this, &old, path, before = old.is](const answer& seen) {
         judge_read(old, before, seen, 200);
         if (seen.status == 200) note({path, {}, old.body}, seen, 200);
       });
}

void version_workload::rename(const version& old) {
  const version made{old.path == "/kept/a" ? "/kept/b" : "/kept/a", {}, old.body};
  send("PUT", made.path, "renameObject=", "",
       {{"x-amz-rename-source", old.path},
        {"x-amz-rename-source-if-match", crypto::hex(crypto::md5::of(old.body))}},
       [this, made](const answer& seen) {
         if (seen.status != 404 && seen.status != 412) note(made, seen, 200);
       });
}

void version_workload::remove(version& one) {
  if (!one.locked && one.is == fate::there) one.is = fate::in_doubt;
  send("DELETE", one.path, "versionId=" + one.id, "",
       {{"x-amz-bypass-governance-retention", "true"}}, [this, &one](const answer& seen) {
         if (seen.status != (one.locked ? 403 : 204)) return wrong(one, "deleting", seen);
         if (!one.locked) one.is = fate::gone;
       });
}

void version_workload::tag(const version& one) {
  const auto tags = fmt::format(
      "<Tagging><TagSet><Tag><Key>n</Key><Value>{}</Value></Tag></TagSet></Tagging>", ++written_);
  send("PUT", one.path, "tagging=&versionId=" + one.id, tags, {},
       [this, &one, before = one.is](const answer& seen) {
         judge_read(one, before, seen, one.body.empty() ? 405 : 200);
       });
}

void version_workload::read(const version& one) {
  send("GET", one.path, "versionId=" + one.id, "", {},
       [this, &one, before = one.is](const answer& seen) {
         judge_read(one, before, seen, one.body.empty() ? 405 : 200);
         if (seen.status == 200 && seen.body != one.body) wrong(one, "other bytes", seen);
       });
}

/// `before`: as the request was sent. `found`: the status if the version is there.
void version_workload::judge_read(const version& one, fate before, const answer& seen, int found) {
  const bool fits =
      seen.status == found ? before != fate::gone : seen.status == 404 && one.is != fate::there;
  if (!fits) wrong(one, before == fate::gone ? "what was deleted" : "what was stored", seen);
}

void version_workload::wrong(const version& one, const std::string& what, const answer& seen) {
  mistakes_.push_back(fmt::format("{}, {} {}{}, answered {} {}", what, one.path, one.id,
                                  one.locked ? " (locked)" : "", seen.status,
                                  seen.body.substr(0, 200)));
}

void version_workload::await_expiry(std::chrono::seconds most) {
  const auto end = cluster_.time().now() + most;
  auto listed = call("GET", "/kept", "prefix=brief");
  for (; listed.body.find("<Contents>") != std::string::npos;
       listed = call("GET", "/kept", "prefix=brief")) {
    if (cluster_.time().now() > end) return wrong({"/kept/brief"}, "what is to expire", listed);
    cluster_.time().run_for(2s);
  }
}

void version_workload::compare_listing() {
  const auto listed = call("GET", "/kept", "versions=");
  for (const auto& [name, one] : ledger_) {
    const auto key = one.path.substr(one.path.rfind('/') + 1);
    const bool shown =
        listed.body.find(">" + key + "</Key><VersionId>" + one.id + "<") != std::string::npos;
    if (one.is != fate::in_doubt && shown != (one.is == fate::there))
      wrong(one, shown ? "listed though deleted" : "not listed", {listed.status});
  }
}

void version_workload::read_all(std::chrono::seconds time_to_expire) {
  if (time_to_expire > 0s) await_expiry(time_to_expire);
  // Other checks count on it that nothing changes any more.
  auto taken = call("DELETE", "/kept", "lifecycle=");
  // The root partition may still be moving, and may have forgotten an idle router meanwhile.
  if (taken.status == 503) taken = call("DELETE", "/kept", "lifecycle=");
  if (taken.status != 204) wrong({"/kept"}, "taking the rules away", taken);
  cluster_.time().run_for(1s);
  compare_listing();
  for (const auto& [name, one] : ledger_) {
    const auto seen = call("GET", one.path, "versionId=" + one.id);
    judge_read(one, one.is, seen, one.body.empty() ? 405 : 200);
    if (seen.status == 200 && seen.body != one.body) wrong(one, "other bytes", seen);
  }
}

}  // namespace dunlin::testkit
