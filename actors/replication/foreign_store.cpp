#include "actors/replication/foreign_store.hpp"

#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/envelope.hpp"
#include "runtime/policy/variables.hpp"
#include "runtime/s3_client/rules.hpp"
#include "runtime/side_by_side.hpp"

#include <pugixml.hpp>

#include <sstream>

namespace dunlin::replication {
namespace {

using s3_client::store_request;
using s3_client::url_encoded;
using s3_client::web_answer;

constexpr std::uint64_t foreign_part_bytes = 8U << 20U, foreign_parts_max = 10'000;
constexpr unsigned foreign_attempts = 3;

std::string xml_text(const pugi::xml_document& document) {
  std::ostringstream text;
  document.save(text, "", pugi::format_raw);
  return text.str();
}

class store_line {
public:
  store_line(site& at, const Store& store)
      : at_(at), store_(store), url_(s3_client::bucket_url::parse(store.at().url())) {
    for (const auto& key : at.options.sealing_keys)
      if (!secret_) secret_ = crypto::disclose(key, store.at().url(), store.at().sealed_secret());
    if (!url_ || !at.options.stores)
      throw jobs::failure{"this node cannot call the store " + store.name()};
    if (!secret_)
      throw jobs::failure{"this node lacks the sealing key for the secret of the store " +
                          store.name()};
  }

  std::string url_of(const std::string& key) const {
    auto url = url_->bucket + "/" + url_->prefix;
    for (const auto byte : key)
      url += byte == '/' ? "/" : url_encoded(std::string(1, byte));
    return url;
  }

  task<web_answer> send(store_request& wish) {
    wish.keys = {store_.at().access_key(), *secret_, store_.at().region(), "s3"};
    wish.ca_pem = store_.at().ca_pem();
    const auto request = std::make_shared<const store_request>(std::move(wish));
    // The limit allows for a link of 64 KiB/s.
    const milliseconds timeout = 15s + (1s * static_cast<int>(request->body.size() >> 16U));
    for (unsigned attempt = 1;; ++attempt) {
      co_await at_.spend(request->body.size());
      auto calling = at_.work.outside<web_answer>(
          [&](auto done) { at_.options.stores->send(request, timeout, done); });
      auto answer = co_await calling;
      if (answer.status / 100 == 2 ||
          (is_missing_key(answer) &&
           (request->method == "DELETE" || request->url.ends_with("?tagging="))))
        co_return answer;
      if (!is_transient(answer) || attempt == foreign_attempts)
        throw jobs::failure{fmt::format("the store {} fails: {:?}", store_.name(),
                                        refusal_in(answer).substr(0, 200)),
                            is_transient(answer)};
      co_await at_.pause(s3_client::pause_after(attempt));
    }
  }

private:
  site& at_;
  const Store& store_;
  std::optional<s3_client::bucket_url> url_;
  std::optional<std::string> secret_;
};

std::vector<std::string> headers_of(const v1::ObjectRecord& version) {
  std::map<std::string, std::string> all{{"content-type", "binary/octet-stream"},
                                         {"x-amz-storage-class", version.storage_class()}};
  for (const auto& one : version.content_headers())
    all[policy::in_lower_case(one.name())] = one.value();
  for (const auto& one : version.user_metadata())
    all["x-amz-meta-" + one.name()] = one.value();
  for (auto& text = all["x-amz-tagging"]; const auto& tag : version.tags())
    text += (text.empty() ? "" : "&") + url_encoded(tag.name()) + "=" + url_encoded(tag.value());
  std::vector<std::string> lines;
  for (const auto& [name, value] : all)
    if (!value.empty()) lines.push_back(fmt::format("{}: {}", name, value));
  return lines;
}

/// Returns why the version can never be written to another store, or nothing.
std::string obstacle_of(const std::string& key, const v1::ObjectRecord& version) {
  if (!version.encryption().wrapped_key().empty() && version.encryption().sealed_by().empty())
    return "only its client has its key";
  // Stores and proxies may resolve these, and so leave the store's prefix.
  if (const auto path = "/" + key + "/";
      path.find("/../") != path.npos || path.find("/./") != path.npos)
    return "its key has a segment . or ..";
  for (const auto& line : headers_of(version))
    if (line.find_first_of(std::string_view("\r\n\0", 3)) != line.npos)
      return "its metadata have a line break";
  return {};
}

class foreign_write {
public:
  foreign_write(site& at, store_line& line, const Parcel& parcel)
      : at_(at),
        line_(line),
        key_(parcel.key()),
        url_(line.url_of(key_)),
        entry_(parcel.entries(0)),
        version_(entry_.version()) {}

  task<void> run(const std::string& bucket_id) {
    const auto buffer = co_await at_.take_buffer();
    store_request wish{version_.delete_marker() ? "DELETE" : "PUT", url_};
    if (!entry_.is_new()) {
      // The store has made its own version ids, so only the current version can be addressed.
      if (!entry_.is_newest() || version_.delete_marker()) co_return;
      wish.url += "?tagging=";
      wish.body = tagging();
    } else if (!version_.delete_marker()) {
      parts_ = co_await list_parts(at_, bucket_id, key_, version_);
      if (parts_.empty()) describe_as_one_part();
      if (version_.size() > foreign_part_bytes) co_return co_await upload_in_parts();
      wish.headers = headers_of(version_);
      wish.body = co_await read_plain(0, version_.size());
    }
    co_await line_.send(wish);
  }

private:
  std::string tagging() const {
    pugi::xml_document document;
    auto all = document.append_child("Tagging").append_child("TagSet");
    for (const auto& one : version_.tags()) {
      auto tag = all.append_child("Tag");
      tag.append_child("Key").text() = one.name().c_str();
      tag.append_child("Value").text() = one.value().c_str();
    }
    return xml_text(document);
  }

  void describe_as_one_part() {
    auto& whole = parts_.emplace_back();
    whole.set_size(version_.size());
    whole.set_nonce(version_.encryption().nonce());
    *whole.mutable_layout() = entry_.pages();
  }

  task<std::string> read_plain(std::uint64_t offset, std::uint64_t length) {
    std::string all;
    for (const auto& part : parts_) {
      if (offset < part.size() && all.size() < length) {
        auto bytes = version_.body().bytes();
        if (!version_.has_body())
          bytes = co_await read_pages(at_, part.layout(), offset,
                                      std::min(part.size() - offset, length - all.size()));
        if (!version_.encryption().wrapped_key().empty())
          crypto::apply_keystream(unseal(at_, version_.encryption()), part.nonce(), offset, bytes);
        all += bytes;
      }
      offset -= std::min(offset, part.size());
    }
    co_return all;
  }

  /// S3 may report a failure in the body of a 200.
  static pugi::xml_document result_in(const web_answer& answer, const char* root) {
    pugi::xml_document said;
    said.load_buffer(answer.body.data(), answer.body.size());
    if (said.child(root).empty())
      throw jobs::failure{fmt::format("the store has sent no {}", root)};
    return said;
  }

  task<void> send_all_parts(const std::string& upload) {
    const auto step = std::max(foreign_part_bytes, (version_.size() / foreign_parts_max) + 1);
    pugi::xml_document list;
    auto all = list.append_child("CompleteMultipartUpload");
    for (std::uint64_t offset = 0; offset < version_.size(); offset += step) {
      store_request wish{"PUT",
                         fmt::format("{}?partNumber={}&{}", url_, (offset / step) + 1, upload)};
      wish.body = co_await read_plain(offset, step);
      const auto answer = co_await line_.send(wish);
      auto part = all.append_child("Part");
      part.append_child("PartNumber").text() = (offset / step) + 1;
      part.append_child("ETag").text() = answer.etag.c_str();
    }
    store_request wish{"POST", url_ + "?" + upload, xml_text(list)};
    const auto answer = co_await line_.send(wish);
    result_in(answer, "CompleteMultipartUploadResult");
  }

  task<void> upload_in_parts() {
    store_request wish{
        .method = "POST", .url = url_ + "?uploads=", .headers = headers_of(version_)};
    const auto begun = co_await line_.send(wish);
    const auto upload = "uploadId=" + url_encoded(result_in(begun, "InitiateMultipartUploadResult")
                                                      .document_element()
                                                      .child_value("UploadId"));
    std::exception_ptr failure;
    try {
      co_await send_all_parts(upload);
      co_return;
    } catch (const jobs::failure&) {
      failure = std::current_exception();
    }
    wish = {"DELETE", url_ + "?" + upload};
    co_await line_.send(wish);
    std::rethrow_exception(failure);
  }

  site& at_;
  store_line& line_;
  const std::string& key_;
  std::string url_;
  const Entry& entry_;
  const v1::ObjectRecord& version_;
  std::vector<v1::PartRecord> parts_;
};

}  // namespace

task<verdicts> send_to_store(site& at, std::string bucket_id, std::string store,
                             const std::vector<Parcel>& parcels) {
  constexpr int outages_max = 16;
  RootQuery query;
  query.set_store(store);
  const auto found = co_await at.ask_root(query);
  if (found.stores().empty())
    throw jobs::failure{
        fmt::format("there is no store {:?}: run dunlin replication add-store", store)};
  store_line line(at, found.stores(0));
  verdicts said(parcels.size());
  verdict outage;
  auto outages = 0;
  const auto send_one = [&](std::size_t index) -> task<void> {
    if (auto why = obstacle_of(parcels[index].key(), parcels[index].entries(0).version());
        !why.empty())
      said[index] = {v1::ObjectRecord::ABANDONED, why};
    if (outages >= outages_max) said[index] = outage;
    try {
      foreign_write write(at, line, parcels[index]);
      if (said[index].why.empty()) co_await write.run(bucket_id);
    } catch (const jobs::failure& met) {
      said[index] = {met.retryable ? v1::ObjectRecord::PENDING : v1::ObjectRecord::FAILED, met.why};
      if (met.retryable) outage = said[index];
      if (met.retryable) ++outages;
    }
  };
  auto sending = coro::side_by_side(parcels.size(), send_one);
  co_await sending;
  if (outages >= outages_max &&
      std::ranges::count(said, v1::ObjectRecord::PENDING, &verdict::status) == std::ssize(said))
    throw jobs::failure{outage.why};
  co_return said;
}

task<void> try_store(site& at, const Store& store) {
  store_line line(at, store);
  const auto url = line.url_of(fmt::format(".dunlin-probe-{:016x}", at.random_id()));
  store_request writing{.method = "PUT", .url = url, .headers = headers_of(v1::ObjectRecord())},
      deleting{"DELETE", url};
  co_await line.send(writing);
  co_await line.send(deleting);
}

}  // namespace dunlin::replication
