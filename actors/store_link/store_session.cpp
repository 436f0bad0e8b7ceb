#include "actors/store_link/store_session.hpp"

#include <fmt/ranges.h>

#include <pugixml.hpp>
#include <span>

#include "actors/store_link/page_format.hpp"
#include "messages/page_id.hpp"
#include "messages/set_id.hpp"
#include "runtime/crypto/envelope.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/s3_client/rules.hpp"

namespace dunlin::classes {
namespace {

using coro::task;
using s3_client::store_request;
using s3_client::web_answer;

constexpr unsigned store_attempts_max = 3;
constexpr std::size_t keys_per_delete = 1000, marker_bytes_max = 1U << 20U;

struct store_failure {
  std::string why;
  ec code = ec::unavailable;
};

class store_session {
public:
  store_session(jobs::context& work, const store_link_options& options, const store_call& call)
      : work_(work), options_(options), call_(call), deadline_(work.now() + store_timeout * 5 / 6) {
    const auto url = s3_client::bucket_url::parse(store().url());
    if (!url || !options.transport) throw store_failure{"this node cannot call " + store().url()};
    bucket_ = url->bucket;
    folder_ = url->prefix + store().folder() + "/";
    for (const auto& key : options.sealing_keys)
      if (!secret_)
        secret_ = call.what == store_call::verb::enroll && call.bytes
                      ? *call.bytes
                      : crypto::disclose(key, store().url(), store().sealed_secret());
    if (!secret_) throw store_failure{"this node lacks the sealing key for its secret"};
  }

  task<buffer> run() {
    switch (call_.what) {
      case store_call::verb::put: return put(call_.runs.at(0), call_.page, *call_.bytes);
      case store_call::verb::get:
        return get(call_.runs.at(0), call_.page, call_.offset, call_.length);
      case store_call::verb::remove: return remove_if_owned();
      case store_call::verb::list: return list("pages/", fmt::format("{:02x}", call_.page));
      case store_call::verb::enroll: return enroll();
      case store_call::verb::claim: return claim();
      default: return probe();
    }
  }

private:
  const v1::ExternalStore& store() const { return call_.in.store(); }

  std::string key_of(const v1::PageRun& run, std::uint64_t index) const {
    const auto is_marker = kind_of(run.replica_set()) == set_kind::bucket_marker;
    return folder_ + (is_marker ? "buckets/" : "pages/") +
           page_text(page_at(run.first_page(), index));
  }

  /// Throws unless the store answers with success, or with the status that is `also_fine`.
  task<web_answer> send(store_request& wish, long also_fine = 200) {
    wish.keys = {store().access_key(), *secret_, store().region(), "s3"};
    wish.ca_pem = store().ca_pem();
    const auto request = std::make_shared<const store_request>(std::move(wish));
    for (unsigned attempt = 1;; ++attempt) {
      const auto left = deadline_ - work_.now();
      if (left.count() <= 0) throw store_failure{"it is too slow"};
      auto calling = work_.outside<web_answer>(
          [&](auto done) { options_.transport->send(request, left, done); });
      auto answer = co_await calling;
      if (answer.status / 100 == 2 || answer.status == also_fine) co_return answer;
      if (!is_transient(answer) || attempt == store_attempts_max)
        throw store_failure{fmt::format("{:?}", refusal_in(answer).substr(0, 200)),
                            is_missing_key(answer) ? ec::not_found : ec::unavailable};
      auto pausing = work_.sleep(s3_client::pause_after(attempt));
      co_await pausing;
    }
  }

  task<buffer> put(const v1::PageRun& run, std::uint64_t index, std::string_view bytes) {
    store_request wish{"PUT", bucket_ + "/" + key_of(run, index),
                       with_checksums(page_at(run.first_page(), index), bytes)};
    co_await send(wish);
    co_return nullptr;
  }

  task<buffer> get(const v1::PageRun& run, std::uint64_t index, std::size_t offset,
                   std::size_t length) {
    store_request wish{"GET", bucket_ + "/" + key_of(run, index), {}, stored_range(offset, length)};
    auto answer = co_await send(wish, 416);
    auto bytes =
        verified_range(page_at(run.first_page(), index), std::move(answer.body), offset, length);
    if (!bytes)
      throw store_failure{"it has returned wrong bytes for " + key_of(run, index), ec::damaged};
    co_return bytes;
  }

  /// Keys contain nothing that XML would have to escape.
  task<void> remove_keys(std::span<const std::string> keys) {
    store_request wish{
        "POST", bucket_ + "?delete=",
        fmt::format("<Delete><Quiet>true</Quiet><Object><Key>{}</Key></Object></Delete>",
                    fmt::join(keys, "</Key></Object><Object><Key>"))};
    const auto answer = co_await send(wish);
    pugi::xml_document said;
    if (!said.load_buffer(answer.body.data(), answer.body.size()) ||
        said.child("DeleteResult").empty())
      throw store_failure{"its answer to DeleteObjects is incomplete"};
    // Some stores call a key that is gone already an error.
    for (const auto& error : said.child("DeleteResult").children("Error"))
      if (const std::string_view code = error.child_value("Code"); code != "NoSuchKey")
        throw store_failure{fmt::format("it refuses to delete pages: {:?}", code.substr(0, 100))};
  }

  task<buffer> remove(const std::vector<v1::PageRun>& runs) {
    std::vector<std::string> keys;
    for (const auto& run : runs)
      for (std::uint64_t index = 0; index * run.page_bytes() < run.length(); ++index)
        keys.push_back(key_of(run, index));
    for (std::size_t first = 0; first < keys.size(); first += keys_per_delete)
      co_await remove_keys(
          std::span(keys).subspan(first, std::min(keys_per_delete, keys.size() - first)));
    co_return nullptr;
  }

  task<buffer> list(std::string folder, std::string start) {
    const auto ids = std::make_shared<std::string>();
    folder = folder_ + folder;
    for (s3_client::listing pages(folder + start); !pages.query().empty();) {
      store_request wish{"GET", bucket_ + "?" + pages.query()};
      const auto answer = co_await send(wish);
      const auto keys = pages.take(answer.body);
      if (!keys) throw store_failure{"its listing is incomplete"};
      for (const auto& one : *keys)
        if (const auto id = crypto::from_hex(one.key.substr(folder.size()));
            id && id->size() == page_id_bytes)
          *ids += *id;
    }
    co_return ids;
  }

  std::string marker_key() const { return folder_ + "owner"; }
  std::string owner_notice() const { return "store owner " + call_.in.name(); }
  std::string foreign_reason() const {
    return fmt::format(
        "its pages belong to a cluster at other addresses, so this cluster deletes none of them. "
        "If this is no copy, but the same cluster after a move, run dunlin store claim FILE {}",
        call_.in.name());
  }

  task<std::optional<std::string>> read_marker() {
    store_request wish{
        "GET", bucket_ + "/" + marker_key(), {}, fmt::format("0-{}", marker_bytes_max - 1)};
    try {
      auto answer = co_await send(wish, 416);
      co_return answer.status == 416 ? std::string() : std::move(answer.body);
    } catch (const store_failure& failed) {
      if (failed.code != ec::not_found) throw;
    }
    co_return std::nullopt;
  }

  task<buffer> claim() {
    store_request wish{"PUT", bucket_ + "/" + marker_key(), owner_marker(options_.addresses())};
    co_await send(wish);
    options_.board->withdraw(owner_notice());
    co_return nullptr;
  }

  /// Also keeps the marker and the node's status up to date.
  task<bool> is_owner() {
    const auto marker = co_await read_marker();
    const auto verdict = judge_marker(marker, options_.addresses());
    if (verdict == ownership::own_but_outdated) co_await claim();
    if (verdict == ownership::foreign)
      options_.board->post(owner_notice(), notices::weight::warning,
                           fmt::format("external store {}: {}", call_.in.name(), foreign_reason()));
    else
      options_.board->withdraw(owner_notice());
    co_return verdict != ownership::foreign;
  }

  task<buffer> probe() {
    auto listing = list("probe/", "");
    co_await listing;
    co_await is_owner();
    co_return nullptr;
  }

  /// The marker is read each time, so a cluster stops deleting as soon as another has claimed it.
  task<buffer> remove_if_owned() {
    const auto may_remove = co_await is_owner();
    if (!may_remove) throw store_failure{foreign_reason(), ec::refused};
    co_await remove(call_.runs);
    if (call_.in.state() != v1::StorageClass::ACTIVE) co_await remove_lone_marker();
    co_return nullptr;
  }

  task<void> remove_lone_marker() {
    s3_client::listing pages(folder_);
    store_request wish{"GET", bucket_ + "?" + pages.query()};
    const auto answer = co_await send(wish);
    const auto left = pages.take(answer.body);
    if (!left || left->size() != 1 || !pages.query().empty()) co_return;
    const std::vector<std::string> keys(1, marker_key());
    co_await remove_keys(keys);
  }

  task<buffer> enroll() {
    store_request wish{"GET", bucket_ + "?versioning="};
    const auto versioning = co_await send(wish, 501);
    pugi::xml_document said;
    said.load_buffer(versioning.body.data(), versioning.body.size());
    if (*said.child("VersioningConfiguration").child_value("Status") != '\0')
      throw store_failure{"its bucket has versioning, so deleted pages would take space for ever"};
    const std::string trial(100'000, 't');
    std::vector<v1::PageRun> runs(1);
    runs[0].set_first_page(std::string(page_id_bytes, '\0'));
    runs[0].set_page_bytes(trial.size());
    runs[0].set_length(trial.size());
    auto listing = list("probe/", "");
    co_await listing;
    co_await put(runs[0], 0, trial);
    co_await get(runs[0], 0, trial.size() - 1, 1);
    co_await remove(runs);
    co_return std::make_shared<std::string>(
        crypto::enclose(options_.sealing_keys[0], store().url(), *secret_));
  }

  jobs::context& work_;
  const store_link_options& options_;
  const store_call& call_;
  std::chrono::milliseconds deadline_;
  std::string bucket_, folder_;
  std::optional<std::string> secret_;
};

}  // namespace

task<store_answer> call_store(jobs::context& work, const store_link_options& options,
                              const store_call& call) {
  store_answer answer;
  try {
    store_session session(work, options, call);
    answer.bytes = co_await session.run();
  } catch (const store_failure& failed) {
    answer = {failed.why, failed.code};
  }
  co_return answer;
}

}  // namespace dunlin::classes
