#include "apps/backup/s3_shelf.hpp"

#include "runtime/s3_client/blocking_channel.hpp"

#include <fmt/format.h>

#include <stdexcept>
#include <utility>

namespace dunlin::backup {

namespace {

s3_client::client_options client_options_of(const s3_place& place) {
  using s3_client::bucket_url;
  const auto url = bucket_url::parse(place.url);
  if (!url) throw std::runtime_error{fmt::format("{} is not {}", place.url, bucket_url::form)};
  return {.url = *url,
          .keys = place.keys,
          .session_token = place.session_token,
          .attempts = 8,  // with pauses that double, half a minute in all
          .first_attempts = 2,
          .answer_bytes_max = shelved_bytes_max};
}

class s3_shelf final : public shelf {
public:
  explicit s3_shelf(const s3_place& place)
      : channel_(place.ca_file), store_(channel_, client_options_of(place)) {}

  void put(const std::string& name, const std::string& bytes) override {
    run("write", name, store_.put(name, bytes));
  }

  std::optional<std::string> get(const std::string& name) override {
    return run("read", name, store_.get(name));
  }

  void remove(const std::string& name) override { run("remove", name, store_.remove(name)); }

  void list(const std::string& folder,
            const std::function<void(const listed_file&)>& visit) override {
    for (auto pages = store_.begin_listing(folder + "/"); !pages.query().empty();)
      for (const auto& one : run("list", folder, store_.next_page(pages)))
        visit({one.key, one.size});
  }

private:
  template <class T>
  T run(std::string_view what, const std::string& name, coro::task<T> operation) const {
    try {
      operation.start();
      return operation.take();
    } catch (const s3_client::failure& met) {
      const auto* remedy = met.why.contains("peer certificate")
                               ? "; name the store's CA in backup.ca_file or AWS_CA_BUNDLE"
                               : "";
      throw std::runtime_error{
          fmt::format("cannot {} {}: {}{}", what, store_.url_of(name), met.why, remedy)};
    }
  }

  s3_client::blocking_channel channel_;
  s3_client::client store_;
};

}  // namespace

std::unique_ptr<shelf> shelf_in_bucket(s3_place place) { return std::make_unique<s3_shelf>(place); }

}  // namespace dunlin::backup
